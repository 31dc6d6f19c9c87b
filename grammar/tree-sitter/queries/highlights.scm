; Made from grammar/planc_grammar/plan.lark: python -m planc_grammar.editors

(name) @variable
["allow" "client" "cluster" "extend" "fault" "let" "library" "machine" "mock" "plan" "scenario" "schedule" "service" "steps" "use" "workload"] @keyword
["about" "absent" "addresses" "after" "alias" "arg" "args" "auth" "build" "cases" "catches" "chart" "clients" "command" "connect" "cookies" "covers" "cwd" "depends" "deployment" "dockerfile" "entrypoint" "env" "fails" "file" "given" "header" "hook" "image" "initial" "isolation" "job" "keys" "lease" "links" "manifests" "metrics" "mix" (setting_mortal) "needs" "nodes" "ok" "only" "operations" "owner" "param" "plant" "port" "ports" "processes" "rate" "ready" "replicas" "retransmit" "role" "route" (setting_sandbox) "seed" "selector" "setup" "severity" "simulator" "skip" "spare" "state" "statefulset" "status" "stress" "subscribers" "tags" "target" "think" "timeout" "tls" "tolerates" "unknown" "user" "values" "weight" "xfail"] @property
["abort" "always" "at" "call" "eventually" "every" "exec" "expect" "explore" "for" "heal" "http" "invariant" "mark" "never" "over" "pick" "play" "python" "repeat" "roll" "run" "set" "stays" "together" "upgrade" "wait" "when" "within"] @keyword
["bridge" "corrupt" "crash" "cut" "delete" "drain" "drift" "drop" "duplicate" "evict" "exhaust" "fail" "fill" "flap" "flip" "inject" "isolate" "jump" "limit" "lose" "make" "move" "partition" "pause" "refuse" "reorder" "restart" "resume" "send" "silence" "skew" "slow" "start" "stop" "throttle" "truncate"] @keyword.exception
["acknowledged" "advisory" "agrees" "all" (step_answers) "any" "appears" "as" "availability" "back" "baseline" "before" "between" "binary" "bits" "body" "by" "bytes" "case" "child" "connections" "container" "cpu" (step_creates) "delivery" "disk" "down" "downtime" "during" "each" "equivocate" "error" "exactly" "except" "faults" "files" "find" "flow" "form" "from" "fsync" "goodput" "growth" "grpc" "has" "history" "ignoring" "illegal" "increase" "into" "is" "it" "join" "json" "lag" "largest" "latency" "least" "levels" "lie" "like" "line" "log" "loss" "lost" "max" "mean" "memory" "messages" "metric" "mid" "min" "mode" "module" "most" "multipart" "names" "no" "node" "nothing" "occurrence" "of" "off" "on" "once" "one" "open" "out" "outside" "package" "path" "peers" "per" "pod" "profiles" "query" "reached" "reads" "reconnect" "recovery" "refused" (step_removes) (step_renames) "replay" "reply" "request" "requests" "returns" "schema" (step_sends) "session" "share" "showing" "silently" "size" "slower" "some" "staleness" (step_syncs) "tcp" "text" "than" "through" "throughput" "time" "times" "to" "transaction" "transition" (step_truncates) "undo" "unique" "unlike" "unsynced" "until" "wheel" "with" "without" "write" "writes" "zone"] @keyword
["and" "contains" "else" "if" "in" "matches" "not" "or" "then"] @keyword.operator
(comment) @comment
(content) @string
(content_lines) @string
(text ["\"" "\"\"\""] @string)
(escape) @string.escape
(format) @string.special
(interpolation ["{" "}"] @punctuation.special)
(number) @number
(quantity) @number
(percentile) @number
[(true) (false) (none) (others)] @constant.builtin
(comparison) @operator
(affix) @keyword.operator
["=" "->" "+" "-" "*" "/" "//" "%" "**" ".." "+/-" "|" "^" "&"] @operator
["," ";" ":" "."] @punctuation.delimiter
["(" ")" "[" "]" "{" "}"] @punctuation.bracket
[(id) (requirement_id)] @constant
