// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of the shell, systemd and Compose
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { configCaveats } from '../../../../../domain/model/systems/omitted-keys.ts';
import { type Files, manifestOf, readConfigOf } from './read-config.testkit.ts';

const CONF = 'cluster-node-timeout 9000\nhz 20\n';
const FLAG = '--cluster-node-timeout';
const START = `redis-server /conf/r.conf ${FLAG}`;
const unit = (...lines: string[]): Files => ({ 'r.service': ['[Service]', ...lines].join('\n') });
const script = (...lines: string[]): Files => ({ 'start.sh': lines.join('\n') });
const compose = (service: object, rest = {}): Files => ({
  'compose.yaml': stringify({ services: { a: { image: 'redis:7', ...service } }, ...rest }),
});
const pod = (container: object, data: Files = {}, init?: object): Files => ({
  'm.yaml': manifestOf({ image: 'redis', ...container }, { 'r.conf': CONF, ...data }, init),
});
const readRedis = (files: Files, selector = '') => readConfigOf('redis', { ...files, 'r.conf': CONF }, selector);

it.each(
  Object.entries({
    'a unit': unit(`ExecStart=@/bin/valkey-server name /conf/r.conf ${FLAG} 3000`),
    'an environment file': {
      ...unit('EnvironmentFile=-/etc/default/r', 'Environment=A=x', 'ExecStart=redis-server r.conf $A'),
      r: `A=${FLAG} 3000`,
    },
    'a drop-in': {
      ...unit(`ExecStart=${START} 1`, 'CPUQuota=5%'),
      'r.service.d/a.conf': `[Service]\nCPUQuota=\nExecStart=\nExecStart=${START} 3000`,
    },
    'a shell in a unit': unit('Environment=T=3000', `ExecStart=/bin/sh -c '${START} $$T'`),
    'nested defaults': script('A=', `${START} \${A:-\${B:-3000}} "$@"`),
    'a known condition': script(
      'M=a',
      'if [ "$M" = a ]; then T=3000; else T=1; fi',
      '[[ -z "$T" ]] && T=2',
      `${START} $T`,
    ),
    'a sourced file': { ...script('. ./vars', `${START} $T`), vars: 'export T=3000' },
    'a here-document': script(
      'H=20',
      'cat > /x/a.conf <<E',
      'hz $H',
      'E',
      'echo cluster-node-timeout 3000 >> /x/a.conf',
      'redis-server /x/a.conf',
    ),
    envsubst: { ...script('export H=20', 'envsubst < t > /conf/r.conf', `${START} 3000`), t: 'hz ${H}' },
    'an idle sed': script('[ -n "$IP" ] && sed -Ei "s|POD_IP|$IP|g" /conf/r.conf', `${START} 3000`),
    'other commands': script('sudo -E chown redis /data', 'sudo apt install redis-server -y', `sudo ${START} 3000`),
    'docker run': script(`docker run -v $PWD/r.conf:/x.conf -e T=3000 redis sh -c 'redis-server /x.conf ${FLAG} $T'`),
    'a Dockerfile': { Dockerfile: `FROM redis\nENV T=3000\nCOPY r.conf /x.conf\nCMD redis-server /x.conf ${FLAG} $T` },
    '.env': { ...compose({ command: `/x/r.conf ${FLAG} \${T:-1}`, volumes: ['.:/x:ro'] }), '.env': 'T=3000 # ms' },
    'an escaped variable': {
      ...compose({ entrypoint: 'sh -c', command: [`${START} $$T`], env_file: 'e', environment: { T: 3000 } }),
      e: 'T=1',
      '.env': 'T=2',
    },
    'an inline config': compose(
      { command: ['redis-server', '/c', FLAG, 3000], configs: ['c'] },
      { configs: { c: { content: CONF } } },
    ),
    anchors: {
      c: `x-r: &r\n  command: ${START} 3000\nservices:\n  a:\n    <<: *r\n  b: *r\n  cache:\n    image: redis`,
    },
    'a pod': pod(
      {
        args: ['/conf/r.conf', FLAG, '$(T)'],
        env: [{ name: 'T', valueFrom: { configMapKeyRef: { name: 'c', key: 't' } } }],
      },
      { t: '3000' },
    ),
    'a mounted script': pod(
      { command: ['/conf/fix.sh', ...START.split(' '), '3000'] },
      { 'fix.sh': 'sed -i s/a/b/ /data/nodes.conf\nexec "$@"' },
    ),
    'an init container': pod(
      { args: ['/scratch/x.conf'] },
      {},
      { command: ['sh', '-c', 'cp /conf/r.conf /scratch/x.conf && echo cluster-node-timeout 3000 >> /scratch/x.conf'] },
    ),
    'an unknown address': script(`${START} 3000 --bind "$(hostname -i)" --port {{ port }}`),
  }),
)("overrides Redis's file without a caveat: %s", (_, files) => {
  const config = readRedis(files);
  expect([config.settings, config.lines, configCaveats({ config })]).toEqual([{ nodeTimeoutMs: 3000 }, ['hz 20'], []]);
});

it.each<[string, Files]>([
  ['$T', script(`${START} $T`)],
  ['$T', script('T=1000', 'if grep -q a b; then T=2000; fi', `${START} $T`)],
  ['$A', script('A=(--hz 20)', 'grep -q a b && A+=(--hz 1)', 'redis-server "${A[@]}"')],
  ['$FLAGS', script('start() { redis-server r.conf "$@"; }', 'start $FLAGS')],
  ['KillSignal', unit('ExecStart=redis-server r.conf', 'KillSignal=SIGINT')],
  ['preStop', pod({ args: ['/conf/r.conf'], lifecycle: { preStop: { exec: { command: ['failover'] } } } })],
  ['$MORE', unit('ExecStart=redis-server r.conf --port 1 $MORE')],
  ['$size', unit('ExecStart=redis-server r.conf --maxmemory {{ size | default(1) }}')],
  ['$SIZE', { 'x.conf': 'hz 20\nmaxmemory ${SIZE}' }],
  ['$T', compose({ command: `${START} \${T}`, environment: { T: 3000 } })],
  ['$T', pod({ args: ['/conf/r.conf', FLAG, '$(T)'] })],
  ['/none/x.conf', script('redis-server /none/x.conf --hz 20')],
  ['r.conf', script('sed -i s/20/30/ r.conf', 'redis-server r.conf')],
  ['--cpu', unit('ExecStart=redis-server r.conf', 'CPUQuota=20%')],
  ['--cpu', script('docker run --cpus 1 redis --hz 20')],
  ['limits.memory', compose({ command: '--hz 20', deploy: { resources: { limits: { memory: '1g' } } } })],
  ['limits.cpu', pod({ args: ['/conf/r.conf'], resources: { limits: { cpu: 1 } } })],
  [
    'REDIS_AOF_ENABLED',
    pod({
      image: 'bitnami/redis-cluster',
      command: ['bash', '-c', '/opt/entrypoint.sh /opt/run.sh'],
      env: [{ name: 'REDIS_AOF_ENABLED', value: 'no' }],
    }),
  ],
])('names %s in a caveat, and applies the rest (%#)', (name, files) => {
  const config = readRedis(files);
  expect(configCaveats({ config })[0]?.split('differ')[1]).toContain(name);
  expect(config.lines).toEqual(['hz 20']);
  expect([undefined, 9000]).toContain(config.settings.nodeTimeoutMs);
});

it('asks for a service if they differ', () => {
  const files = { c: stringify({ services: { a: { command: `${START} 1000` }, b: { command: `${START} 2000` } } }) };
  expect(() => readRedis(files)).toThrow('#a, #b');
  expect(() => readRedis(files, '#c')).toThrow('#a, #b');
  expect(readRedis(files, '#b').settings).toEqual({ nodeTimeoutMs: 2000 });
});

it("keeps the container's flags when its file is selected", () => {
  expect(readRedis(pod({ args: ['/conf/r.conf', FLAG, '3000'] }), '#r.conf').settings).toEqual({ nodeTimeoutMs: 3000 });
});

it('keeps numbers and empty values, and lets replicas log in with unknown passwords', () => {
  const files = {
    c: 'command: [redis-server, --maxmemory, 9223372036854775807, --save, "", --requirepass, $A, --masterauth, $B]',
  };
  expect(readRedis(files).lines).toEqual([
    'maxmemory 9223372036854775807',
    'save ""',
    'requirepass password-1',
    'masterauth password-1',
  ]);
});

it("merges Consul's files, CONSUL_LOCAL_CONFIG, flags and -hcl in that order", () => {
  const config = readConfigOf('consul', {
    ...compose({
      image: 'hashicorp/consul:1.21',
      command: `agent -hcl 'retry_interval = "4s"' -server -retry-interval=3s -bootstrap-expect 5 -encrypt=$KEY -bind '{{ GetPrivateIP }}'`,
      environment: { CONSUL_LOCAL_CONFIG: '{"bootstrap_expect": 1, "gossip_lan": {"suspicion_mult": 7}}' },
      volumes: ['./d:/consul/config'],
    }),
    'd/a.hcl': 'gossip_lan { suspicion_mult = 2\n probe_interval = "2s" }',
    'd/notes.txt': 'not read',
  });
  expect(config.settings).toMatchObject({
    probeIntervalMs: 2000,
    suspicionMult: 7,
    servers: 5,
    retryIntervalMs: 4000,
    encrypt: true,
  });
  expect(configCaveats({ config })).toEqual([]);
});

it("lets Serf's flags override its files, wherever they stand", () => {
  const config = readConfigOf('serf', {
    ...unit(
      'ExecStart=/bin/serf agent -profile wan -tag b=2=3 -node %H -config-dir=/etc/serf.d',
      'ExecStop=/bin/serf leave',
    ),
    'serf.d/a.json': '{"profile": "local", "tags": {"a": "1"}}',
  });
  expect([config.settings, config.lines]).toEqual([{ profile: 'wan' }, ['"tags": {"a":"1","b":"2=3"}']]);
});

it('ends on scripts and aliases that contain themselves', () => {
  expect(readRedis({ ...script('. ./a', 'redis-server r.conf'), a: '. ./a' }).lines).toEqual(['hz 20']);
  expect(() => readRedis({ c: 'services: &a\n  b: *a' })).toThrow('YAML');
  expect(() => readRedis(script('A=x', 'A=$A$A\n'.repeat(40)))).toThrow('too long');
});
