"""Seeded generator of Compose projects that mix the short and long syntax across several files."""

from random import Random

VARIABLES = {"SHELL_ONLY": "from shell", "BOTH": "shell wins", "EMPTY": ""}
_NAMES = ("SHELL_ONLY", "BOTH", "EMPTY", "DOT", "UNSET")
_SCALARS = (
    "no", "yes", "on", "22:22", "1.10", "0755", "0o17", "0x1F", "1e3", "true", "007a",
    "-3", "1_000",
    '"a b"', "'it''s'", "~", '""', "a#b", "3.0", "12345678901", "1.5e-7", ".5", "08", "é",
)  # fmt: skip
_ENV_VALUES = (
    "plain", "two words  ", "a#b", "a # comment", '"quoted # text" # comment', "'$NOT ${THIS}'",
    r'"tab\there\n\"x\" \\ \$A"', '"first\nsecond"', r"back\slash", "${DOT}/$BOTH", '"${UNSET:-d}"',
    "", "''", "a=b=c", r"'it\'s'", "${A}-again", " padded", "$$x", '"${SHELL_ONLY:+set}"',
)  # fmt: skip


class ProjectGenerator:
    def __init__(self, seed: int) -> None:
        self.random = Random(seed)

    def files(self) -> dict[str, str]:
        chance = self.chance
        base = self.service(image=True)
        main = [
            f"x-common: &common\n{self.service(indent=2)}",
            "include: [other/compose.yaml]" if chance(0.4) else "",
            "services:",
            f"  db:\n{self.service(image=True)}",
            f"  cache:\n    <<: *common\n{self.service(image=True)}",
            "  api:\n    extends: "
            + self.pick("db", "{service: db}", "{file: shared/base.yaml, service: base}"),
            self.service(tags=True),
            "    depends_on: " + self.pick("[db, cache]", "{db: {condition: service_healthy}}"),
            "volumes: {data: , logs: {name: my-logs}}",
            "networks: {front: , back: }",
            "secrets: {key: {file: ./key.txt}, token: {environment: BOTH}}",
            "configs: {site: {content: 'hello ${DOT}'}}",
        ]
        files = {
            "compose.yaml": "\n".join(main) + "\n",
            "shared/base.yaml": f"services:\n  base:\n{base}\n",
            "other/compose.yaml": f"services:\n  extra:\n{self.service(image=True)}\n",
            "other/.env": "DOT=inner\nUNSET_TOO=true\n",
            ".env": "DOT=from dot env\nBOTH=dot env loses\n",
        }
        if chance(0.7):
            services = (f"  {name}:\n{self.service(tags=True)}" for name in ("db", "api"))
            files["compose.override.yaml"] = "services:\n" + "\n".join(services) + "\n"
        for folder in ("", "shared/", "other/"):
            files |= {f"{folder}{name}.env": self.env_file() for name in "ab"}
        return files

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def pick(self, *choices: str) -> str:
        return self.random.choice(choices)

    def some(self, *choices: str) -> list[str]:
        return self.random.sample(choices, self.random.randint(1, min(3, len(choices))))

    def listed(self, *choices: str) -> str:
        return f"[{', '.join(self.some(*choices))}]"

    def template(self, depth: int = 0) -> str:
        name = self.pick(*_NAMES)
        inner = self.template(depth + 1) if depth < 2 and self.chance(0.3) else self.pick("d", "")
        return self.pick(
            f"${name}", f"a${{{name}}}b", f"$${name}", "5$ off", f"${name}-$DOT",
            *(f"${{{name}{operator}{inner}}}" for operator in (":-", "-", ":+", "+")),
        )  # fmt: skip

    def variables(self) -> str:
        names = self.some("A", "B", "C", "DOT", "UNSET")
        if self.chance(0.5):
            items = (self.pick(name, f"{name}=", f"{name}={self.template()}") for name in names)
            return "[" + ", ".join(f'"{item}"' for item in items) + "]"
        values = (self.pick(self.pick(*_SCALARS), f'"{self.template()}"') for _ in names)
        return "{" + ", ".join(f"{k}: {v}" for k, v in zip(names, values, strict=True)) + "}"

    def env_file(self) -> str:
        lines = ["# a comment", ""]
        for name in self.some("A", "B", "C", "D"):
            prefix, equals = self.pick("", "", "export ", "  "), self.pick("=", "=", " = ", ": ")
            lines.append(f"{prefix}{name}{equals}{self.pick(*_ENV_VALUES)}")
        lines += self.some("SHELL_ONLY", "UNSET", "E=1")
        text = "\n".join(lines) + "\n"
        return text.replace("\n", "\r\n") if self.chance(0.2) and "first" not in text else text

    def service(self, *, indent: int = 4, image: bool = False, tags: bool = False) -> str:
        pick, listed = self.pick, self.listed
        command = pick(
            "serve --port 80", "[serve, 'a b']", "sh -c \"echo 'a  b' $$HOME\"", "''", "[]",
            r"run a\ b 'c\d'", "first && second", "null",
        )  # fmt: skip
        settings = {
            "command": command,
            "entrypoint": pick("/init.sh -v", "[/init.sh]"),
            "environment": self.variables(),
            "env_file": pick("a.env", "[a.env, b.env]", "[{path: c.env, required: false}, b.env]"),
            "ports": listed(
                "80", "22:22", "'8080:80'", "'127.0.0.1:5432:5432'", "53:53/udp", "'9000-9002'",
                "'7000-7001:6000-6001'", "{target: 443, published: '8443', name: web}",
                "'[::1]:81:81'", "'${UNSET:-3000}:3000'", "'127.0.0.1::90'",
            ),
            "expose": listed("3000", "'4000'", "5000-5001", "6000/tcp"),
            "volumes": listed(
                "data:/data", "logs:/data", "./src:/app:ro", "/anonymous", "~/x:/x", "../up:/up/",
                "'/etc/hosts:/h:ro,z'", "{type: bind, source: conf, target: /app}",
                "{type: tmpfs, target: /t, tmpfs: {size: 1m}}", "data:/n:nocopy",
                "{type: volume, source: data, target: /v, volume: {subpath: in}}",
            ),
            "healthcheck": pick(
                "{test: curl -f localhost, interval: 1m30s}", "{disable: true}", "{retries: 5}",
                "{test: [CMD, ping], timeout: 1.5s, start_period: 500ms}", "{test: [NONE]}",
            ),
            "restart": pick("no", "always", "unless-stopped", "on-failure:3", "${UNSET:-always}"),
            "build": pick(
                ".", "./app", f"{{context: app, args: {self.variables()}}}",
                "{context: ., dockerfile: x.Dockerfile, target: prod}",
            ),
            "networks": pick("[front]", "[front, back]", "{back: {aliases: [one, two]}}"),
            "ulimits": pick("{nofile: 1024}", "{nofile: {soft: 1, hard: 2}}", "{nproc: -1}"),
            "secrets": listed("key", "token", "{source: key, target: /k, mode: 0440, uid: '5'}"),
            "configs": listed("site", "{source: site, target: /etc/site}"),
            "tmpfs": pick("/run", "[/run, /tmp]", "['/cache:size=1m']"),
            "extra_hosts": pick("['a:10.0.0.1']", "{b: 10.0.0.2}", "['a=10.0.0.3', 'c=[::1]']"),
            "sysctls": pick("{net.core.somaxconn: 1024}", "[net.ipv4.tcp_syncookies=0]"),
            "cap_add": listed("NET_ADMIN", "SYS_PTRACE", "IPC_LOCK"),
            "deploy": pick("{replicas: 2}", "{resources: {limits: {cpus: '0.5', memory: 50M}}}"),
            "shm_size": pick("128mb", "1g", "1024", "1.5k"),
            "stop_grace_period": pick("1s", "2m", "1h2m3s"),
            "user": pick("'1000:1000'", "postgres", f'"u{self.template()}"'),
            "init": pick("true", "false", "'${UNSET_TOO:-true}'"),
            "read_only": pick("true", "false"),
            "working_dir": "/srv",
            "hostname": "box",
        }  # fmt: skip
        lines = ["image: app:${UNSET_TOO:-1}"] if image else []
        for key in self.random.sample(sorted(settings), self.random.randint(3, 12)):
            value = settings[key]
            if tags and self.chance(0.2):
                value = pick("!reset null", f"!override {value}") if value != "null" else value
            lines.append(f"{key}: {value}")
        return "\n".join(" " * indent + line for line in lines)
