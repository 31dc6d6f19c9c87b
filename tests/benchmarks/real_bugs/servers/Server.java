import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.Executors;

/** HTTP server of the Java applications. ../README.md describes its protocol. */
final class Server {
  interface Operation {
    Object apply(String key, String value) throws Exception;
  }

  static void serve(String address, Map<String, Operation> operations) throws IOException {
    System.setProperty("sun.net.httpserver.nodelay", "true");
    var parts = address.split(":");
    var server = HttpServer.create(new InetSocketAddress(parts[0], Integer.parseInt(parts[1])), 0);
    operations.forEach((name, each) -> server.createContext("/" + name, it -> respond(it, each)));
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
  }

  private static void respond(HttpExchange exchange, Operation operation) throws IOException {
    var query = exchange.getRequestURI().getQuery();
    var value = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
    Object result;
    int status;
    try {
      result = operation.apply(query == null ? "" : query.substring("k=".length()), value);
      status = result == null ? 404 : 200;
    } catch (Throwable error) {
      System.err.println(error);
      result = error;
      status = 500;
    }
    try (exchange) {
      var body = String.valueOf(result).getBytes(UTF_8);
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
