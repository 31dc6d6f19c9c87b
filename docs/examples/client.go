// A client in Go for the server of docs/how-to/write-a-client.md.
package main

import ("encoding/binary"; "encoding/json"; "io"; "net"; "os")

type object = map[string]any

func request(server net.Conn, message object) (response object, err error) {
	body, _ := json.Marshal(message)
	server.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	var size uint32
	if err = binary.Read(server, binary.BigEndian, &size); err == nil {
		err = json.NewDecoder(io.LimitReader(server, int64(size))).Decode(&response)
	}
	return response, err
}

func main() {
	server, err := net.Dial("tcp", os.Args[1])
	if err != nil { panic(err) } // It was never ready, so the operation fails.
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	in.UseNumber()
	out.Encode(object{"ready": true})
	for {
		var op struct { ID int; Operation string; Arguments object }
		if in.Decode(&op) != nil { return }
		response, err := request(server, object{"do": op.Operation, "key": op.Arguments["k"], "value": op.Arguments["v"]})
		if err != nil { panic(err) } // The outcome is unknown, and planc starts a new process.
		out.Encode(object{"id": op.ID, "outcome": "ok", "value": response["value"]})
	}
}
