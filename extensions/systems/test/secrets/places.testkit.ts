/** Configurations with a marker in each place that can carry a secret. The marker's suffix names the place. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import {
  type Files,
  manifestOf,
  type SystemName,
} from '../../../../harness/app/systems/config/server-flags/read-config.testkit.ts';

const MARKER = /zq7xj9[a-z0-9]*/gi;

/** Also looks into runs of Base64, as which reports embed their charts. */
export function markersIn(text: string): string[] {
  const embedded = (text.match(/[A-Za-z0-9+/]{12,}/g) ?? []).map((run) =>
    Buffer.from(run, 'base64').toString('latin1'),
  );
  return [...new Set([text, ...embedded].flatMap((part) => part.match(MARKER) ?? []))];
}

const url = (place: string): string => `http://u:zq7xj9${place}@127.0.0.1:1/`;

interface Planted {
  readonly program: string;
  readonly args: string;
  readonly files: Files;
  /** Files that a parser may reject, and quote. */
  readonly malformed: readonly string[];
}

export const PLANTED: Readonly<Record<SystemName, Planted>> = {
  redis: {
    program: 'redis-server',
    args: '/conf/r.conf --requirepass zq7xj9flag --masterauth zq7xj9flag --user b on ">zq7xj9flaguser" +ping',
    files: {
      'r.conf': `# zq7xj9comment
requirepass zq7xj9require
masterauth "zq7xj9master x"
user a on >zq7xj9added >zq7xj9removed <zq7xj9removed ~* +@all
rename-command FLUSHALL zq7xj9renamed
tls-key-file-pass zq7xj9server
tls-client-key-file-pass zq7xj9client
loadmodule /m.so KEY zq7xj9module
sentinel auth-pass m zq7xj9sentinel
backup-url ${url('url')}
include /conf/more.conf
`,
      'more.conf': 'user c on >zq7xj9included +ping\n',
    },
    malformed: [
      'requirepass "zq7xj9quote',
      'requirepass=zq7xj9equals',
      'requirepass\nzq7xj9wrapped',
      'user a on zq7xj9rule',
      'cluster-node-timeout 5000 requirepass zq7xj9joined',
      'hz 10 # was zq7xj9trailing',
      'redis-cli -a zq7xj9command',
      'redis-server --requirepass=zq7xj9attached',
      'redis-server --requirepass --zq7xj9dashes',
    ],
  },
  alertmanager: {
    program: 'prometheus-alertmanager',
    args: `--config.file=/conf/a.yml --web.config.file=/conf/w.yml --cluster.tls-config=/conf/t.yml --web.external-url=${url('url')} --auth-token zq7xj9flag`,
    files: {
      'a.yml': 'global: { smtp_auth_password: zq7xj9smtp }\n',
      'w.yml': 'basic_auth_users: { a: zq7xj9basic }\nhttp_server_config: { headers: { A: zq7xj9header } }\n',
      't.yml': 'tls_server_config: { key: zq7xj9server }\ntls_client_config: { key: zq7xj9client }\n',
    },
    malformed: [
      `--proxy=${url('proxy')}`,
      '--api-key=zq7xj9api',
      '--log.level=info zq7xj9stray',
      'global: { smtp_auth_password: zq7xj9routes',
    ],
  },
  serf: {
    program: 'serf',
    args: 'agent -config-file /conf/s.json -encrypt zq7xj9flag -tag token=zq7xj9flagtag -event-handler "h zq7xj9flaghandler"',
    files: {
      's.json': JSON.stringify({
        encrypt_key: 'zq7xj9encrypt',
        rpc_auth: 'zq7xj9rpc',
        keyring_file: '/conf/keyring',
        event_handlers: ['h zq7xj9handler'],
        tags: { api_key: 'zq7xj9tag', db: url('url'), hook: 'http://127.0.0.1:1/?token=zq7xj9query' },
      }),
      keyring: '["zq7xj9ring"]',
    },
    malformed: [
      '{"profile": "lan", "rpc_auth": zq7xj9bare, "log_level": "warn"}',
      '{"rpc_auth": "zq7xj9quote',
      '"rpc_auth": zq7xj9line',
      '{"tags": "zq7xj9tags"}',
    ],
  },
  consul: {
    program: 'consul',
    args: 'agent -config-file /conf/c.hcl -encrypt zq7xj9flag -node-meta token:zq7xj9flagmeta -retry-join "provider=none secret=zq7xj9join"',
    files: {
      'c.hcl': `// zq7xj9comment
encrypt = "zq7xj9encrypt"
acl { enabled = true, tokens { master = "zq7xj9master", agent = "zq7xj9agent", default = "zq7xj9default" } }
acl_token = "zq7xj9legacy"
auto_config { intro_token = "zq7xj9intro" }
connect { ca_config { token = "zq7xj9vault", private_key = "zq7xj9ca" } }
telemetry { circonus_api_token = "zq7xj9circonus", circonus_submission_url = "${url('submit')}" }
http_config { response_headers { Authorization = "zq7xj9response" } }
node_meta { api_key = "zq7xj9meta", db = "${url('url')}" }
watches = [{ type = "nodes", token = "zq7xj9watch", args = ["h", "zq7xj9handler"] }]
service {
  name = "s"
  token = "zq7xj9service"
  tags = ["auth=zq7xj9tag"]
  meta { password = "zq7xj9servicemeta" }
  check { http = "${url('check')}", header { A = ["zq7xj9header"] } }
}
`,
    },
    malformed: [
      'encrypt = zq7xj9bare',
      'encrypt = "zq7xj9quote',
      'encrypt "zq7xj9label"',
      '{"server": true, "encrypt": zq7xj9json, "log_level": "warn"}',
    ],
  },
};

/** Returns the system's configuration in each format that can start it. */
export function formatsOf(system: SystemName) {
  const { program, args, files } = PLANTED[system];
  const start = `${program} ${args}`;
  const other = 'curl --user u:zq7xj9other';
  const env = [
    { name: 'A', value: 'zq7xj9env' },
    { name: 'B', valueFrom: { secretKeyRef: { name: 's', key: 'b' } } },
  ];
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 's' },
    stringData: { b: 'zq7xj9string' },
    data: { c: btoa('zq7xj9encoded') },
  };
  const service = {
    image: `bitnami/${system}`,
    command: start,
    environment: { [`${system.toUpperCase()}_A`]: 'zq7xj9env' },
    healthcheck: { test: other },
  };
  return {
    unit: {
      u: `[Service]\nEnvironment=A=zq7xj9env\nEnvironmentFile=e\nSetCredential=a:zq7xj9set\nExecStartPre=${other}\nExecStart=docker run --env B=zq7xj9wrapper i ${start}`,
      e: 'C=zq7xj9file',
      ...files,
    },
    script: {
      s: `# zq7xj9remark\nA=zq7xj9env\n${other}\nsudo env B=zq7xj9wrapper ${start} $(echo zq7xj9substituted) \${TOKEN:-zq7xj9fallback}`,
      ...files,
    },
    dockerfile: { d: `FROM i\nARG A=zq7xj9arg\nENV B=zq7xj9env\nRUN ${other}\nCMD ${start}`, ...files },
    compose: { c: stringify({ services: { service } }), '.env': 'A=zq7xj9file', ...files },
    manifest: {
      m: `${manifestOf({ command: ['sh', '-c', start], env }, files, { command: other.split(' ') })}---\n${stringify(secret)}`,
    },
  };
}

export function markersInFiles(directory: string): string[] {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return markersIn(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1')).join('\n'));
}
