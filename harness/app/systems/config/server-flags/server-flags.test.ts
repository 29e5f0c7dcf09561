import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { readConfigOf } from './read-config.testkit.ts';

const read = (text: string) => readConfigOf('alertmanager', { file: text });

const LIST = ['--cluster.probe-interval', '2s', '--log.level=debug'];
const OWN = LIST.join(' ');
const OTHER = '--env SMTP=hunter2 --log.format=json';
const compose = (services: object): string => stringify({ services });

it.each(
  Object.entries({
    'a list of flags': `# ${OTHER}\n--cluster.probe-interval 2s # ${OTHER}\n--log.level=debug`,
    'a YAML list': stringify(LIST),
    'arguments alone': stringify({ args: LIST }),
    'a defaults file': `DOCKER_OPTS="${OTHER}"\nARGS="--cluster.probe-interval=2s"\nARGS="$ARGS \\\n --log.level=debug" # ${OTHER}`,
    'a variable on several lines': `export ALERTMANAGER_OPTS='\n${LIST.join('\n')}\n'`,
    'a unit': `[Unit]\nDescription=Bob's ${OTHER}\n[Service]\nExecStart=/bin/prometheus-alertmanager \\\n; ${OTHER}\n ${OWN} $MORE\nExecReload=/bin/curl ${OTHER}`,
    'a unit with variables': `[Service]\nEnvironment="A=${OWN}" "B=${OTHER}"\nExecStart=-/bin/alertmanager $A`,
    'an overridden unit': `[Service]\nExecStart=/bin/alertmanager ${OTHER}\nExecStart=\nExecStart=/bin/alertmanager ${OWN}`,
    'a drop-in': `[Service]\nEnvironment="ARGS=${OWN}"`,
    'a unit that runs Docker': `[Service]\nExecStartPre=-/bin/docker rm --force alertmanager\nExecStart=/bin/docker run --name alertmanager \\\n -v /a:/alertmanager ${OTHER} --rm prom/alertmanager:v0.28.0 ${OWN}`,
    'Podman behind sudo': `sudo podman run -dp 1:1 $OPTIONS ${OTHER} --entrypoint /bin/alertmanager tools ${OWN}`,
    supervisord: `[program:a]\ncommand=/bin/alertmanager ${OWN}\n[program:b]\ncommand=/bin/b ${OTHER}`,
    'a script': `#!/bin/sh\nchown alertmanager ${OTHER}\nalertmanager --version\ncat <<E\nalertmanager ${OTHER}\nE\nif true; then exec gosu alertmanager alertmanager ${OWN} 2>&1 | logger ${OTHER}; fi`,
    'a script with an array': `BIN=/bin/alertmanager\nA=(--cluster.probe-interval 2s)\nA+=("--log.level=\${LEVEL:-debug}")\nsudo -u alertmanager ${OTHER} "$BIN" "\${A[@]}"`,
    'an init script': `start() { start-stop-daemon --start --exec /bin/alertmanager ${OTHER} -- ${OWN}; }`,
    'a Dockerfile': `FROM prom/alertmanager\nRUN tool ${OTHER}\nCMD ${JSON.stringify(LIST)}`,
    'a Compose file': compose({
      bot: { image: 'alertmanager-bot', command: OTHER },
      a: { image: 'prom/alertmanager', command: LIST, healthcheck: { test: `wget ${OTHER}` } },
      b: { image: 'renamed', command: `${OWN} --cluster.peer=a` },
    }),
    'a shell in a container': compose({
      a: { entrypoint: ['sh', '-ec'], command: [`tool ${OTHER} && exec alertmanager ${OWN}`] },
    }),
  }),
)("takes only the server's flags from %s", (_, text) => {
  expect(read(text)).toMatchObject({ settings: { probeIntervalMs: 2000 }, lines: ['--log.level=debug'] });
});

it('accepts the empty defaults file of the package', () => {
  expect(read('# flags\nARGS=""\n').lines).toEqual([]);
});

it('keeps values with commas and spaces, and expands no secret', () => {
  const { lines, left } = read('TOKEN=hunter2\nalertmanager --enable-feature=a,b --y "eu west" --z=$TOKEN');
  expect(lines).toEqual(['--enable-feature=a,b', '--y="eu west"']);
  expect(left).toEqual({ z: expect.stringContaining('$TOKEN') });
  expect(read(lines.join('\n')).lines).toEqual(lines);
});

it.each([
  'route: { receiver: x }',
  `[Service]\nEnvironment="ARGS=${OTHER}"\nExecStart=/bin/prometheus $ARGS`,
  `docker run ${OTHER} prom/alertmanager`,
  `unknown-wrapper ${OTHER} alertmanager ${OWN}`,
  `alertmanager ${OWN}\nalertmanager --cluster.probe-interval=3s`,
])('rejects %j', (text) => {
  expect(() => read(text)).toThrow('alertmanager');
});
