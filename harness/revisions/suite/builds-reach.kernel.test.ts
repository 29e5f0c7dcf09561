/** An old build's containers write only to the clone and to stand-ins, and join no network of the user's. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { writeFiles } from '../../app/subjects/project.testkit.ts';
import { skipLoudly } from '../../clusters/docker/engine.testkit.ts';
import { findProgram } from '../../clusters/requirements.ts';
import { addUserState, shell, useEngine, userState, whyNoClients } from '../../test/repository/engine-user.testkit.ts';
import { type Files, oldSide, script, suiteOf, unknownFor } from './builds.testkit.ts';

const DOCKER = findProgram(process.env, 'docker');
const RUN = 'docker run --rm --network none';
const INSTALL = 'install -D source bin/app';
const WRITE = "tools sh -c 'echo old >> /data/log'";
const SLOW = { tags: ['slow'] };
const IMAGE = { Dockerfile: 'FROM tools\nCOPY source /\n' };

/** The working tree has been built, so that only clones run the build. */
async function compare() {
  writeFiles('.', { 'bin/app': script('NEW') });
  return oldSide(undefined, { build: false });
}

const MODES = {
  'in an overlay': () => undefined,
  'in a mount namespace': () => vi.stubEnv('HEARSAY_OVERLAY', '0'),
  'without a namespace': () => {
    vi.stubEnv('HEARSAY_OVERLAY', '0');
    const spy = vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(1000);
    onTestFinished(() => spy.mockRestore());
  },
};

const database = (volume: string, top = ''): Files => ({
  'compose.yaml': `services:
  db: { image: tools, container_name: db, network_mode: none, stop_signal: SIGKILL, volumes: ['${volume}:/data'],
        command: sh -c 'test ! -e /data/db.pid && echo started >> /data/log && sleep 600' }
${top}`,
});
const ARCHIVE = database('archive', 'volumes: { archive: { external: true } }');
const UP = 'docker compose up -d db; docker compose exec -T db sleep 0.2';
const PUBLISH = 'docker network create n; docker run -d --network n -p 5432:80 tools sleep 9';
const CREATE = `curl -fsS --unix-socket SOCKET -H 'Content-Type: application/json' engine/containers/create?name=x -d`;

const ON_NETWORK = `docker run -d --name web --network backend tools busybox httpd -f -h /bin
docker run --rm --network backend tools sh -c 'busybox ping -c 1 web && ! busybox ip address | busybox grep 198.18.242'`;
const TAG = 'docker build -q -t shop . && docker tag shop shop:old';
const AT_SOCKET = `${CREATE} '{"Image":"tools","Cmd":["sh","-c","echo old >> /data/log"],"HostConfig":{"Binds":["archive:/data"]}}'; docker start -a x`;
const BUILDX = 'unset DOCKER_BUILDKIT; docker buildx build -q';

/** The first of each list runs in every CI run. */
const STAND_INS: [name: string, build: string, files?: Files][] = [
  ["a running database's directory", UP, database('@/rows')],
  ["a stopped database's volume", UP, ARCHIVE],
  ["a network of the user's", ON_NETWORK],
  ['a tag', TAG, IMAGE],
  [
    'a volume that is a directory',
    UP,
    database('rows', 'volumes: { rows: { driver_opts: { type: none, o: bind, device: @/rows } } }'),
  ],
  ['--mount', `${RUN} --mount type=bind,src=@/rows,dst=/data ${WRITE}`],
  ['a single file', `${RUN} -v @/rows/log:/data/log ${WRITE}`],
  ['a missing directory', `${RUN} -v @/rows/new:/data ${WRITE}`],
  [
    'a link in the clone',
    `ln -s ../../../rows data; docker compose run --rm -T db sh -c 'echo old >> /data/log'`,
    database('./data'),
  ],
  ['settings in a directory', `${RUN} -v @/settings:/s tools sh -c 'test $(cat /s/fanout) = 3; echo 1 > /s/fanout'`],
  ['settings in a volume', `${RUN} -v tuning:/s tools sh -c 'test $(cat /s/fanout) = 7; echo 1 > /s/fanout'`],
  ['the owner of a volume', `${RUN} -u 1000 -v tuning:/s tools mkdir /s/mine`],
  ['a port that only containers use', PUBLISH],
  [
    'an option that Node.js has too',
    `touch a.env; ${RUN} --env-file a.env tools sleep 0; docker ps --env-file none.env 2>&1 | grep unknown`,
  ],
  ['a read-only directory', `${RUN} -v @/rows:/data:ro tools cat /data/log`],
  ['a client at an absolute path', `${DOCKER} run --rm --network none -v archive:/data ${WRITE}`],
  ['the address as a flag', `sudo docker -H unix://SOCKET run --rm --network none -v archive:/data ${WRITE}`],
  [
    'a context',
    `docker context create mine --docker host=unix://SOCKET || :; docker -c mine run --rm --network none -v archive:/data ${WRITE}`,
  ],
  ['an anonymous volume', `docker run --name x --network none -v /data ${WRITE}; docker rm x`],
  ['standard input', `test "$(echo one | ${RUN} -i tools cat)" = one`],
  [
    'a clean-up',
    `docker rm -f db archive || :; docker volume rm archive; docker network rm backend; docker rmi shop
docker system prune -af --volumes; docker rmi -f $(docker images -q)`,
  ],
  ['an archive of an image', 'docker load -i @/shop.tar'],
  ['a commit', `docker run --name x --network none tools mkdir /x; docker commit x shop`],
  ['an import', 'tar -c source | docker import - shop'],
  ["the engine's own BuildKit", 'DOCKER_BUILDKIT=1 /usr/bin/docker build -q -t shop .', IMAGE],
];

const REFUSED: [named: string, build: string, files?: Files][] = [
  ['privileged', `${RUN} --privileged tools sleep 0 || true`],
  ["host's network", 'docker run --rm --network host tools sleep 0'],
  ["host's network", 'docker build -q --network host .', IMAGE],
  ['SYS_ADMIN', `${RUN} --cap-add SYS_ADMIN tools sleep 0`],
  ['/dev/fuse', `${RUN} --device /dev/fuse tools sleep 0`],
  ['PidMode host', `${RUN} --pid host tools sleep 0`],
  ['volumes of the container db', `${RUN} --volumes-from db ${WRITE}`],
  ['network of the container db', 'docker run --rm --network container:db tools sleep 0'],
  ['mount of /', `${RUN} -v /:/host:ro tools sleep 0`],
  ['mount of /run', `${RUN} -v /run:/run:ro tools sleep 0`],
  ['macvlan', 'docker network create -d macvlan lan'],
  ['device :/export', 'docker volume create -o type=nfs -o device=:/export shared'],
  ['port 5432, at which node would reach your container db', `${PUBLISH}; node -e 0`],
  ['push of', 'docker tag tools 127.0.0.1:9/shop; docker push 127.0.0.1:9/shop'],
  ['POST /swarm/leave', 'docker swarm leave'],
  ['engine unix:///none', 'docker -H unix:///none ps'],
  ['hostconfig', `${CREATE} '{"Image":"tools","Cmd":["sh"],"hostconfig":{"binds":["archive:/data"]}}'`],
];

describe.skipIf(whyNoClients !== undefined && skipLoudly('builds in containers', whyNoClients))('an old build', () => {
  const enter = useEngine('reach');

  async function expectUnchanged(build: string, files: Files | undefined): Promise<void> {
    await enter(`${build}\n${INSTALL}`, files);
    await addUserState();
    if (build.includes('shop.tar'))
      await shell('tar -c source | docker import - shop; docker save -o ../shop.tar shop; docker tag tools shop');
    const before = await userState();
    expect(await compare()).toMatchObject({ versions: ['OLD'], log: expect.not.stringMatching(/warning|again/) });
    expect(await userState()).toBe(before);
  }

  test("gets stand-ins for a volume, a network and tags, also at the engine's own socket and through Buildx", () =>
    expectUnchanged([UP, ON_NETWORK, TAG, AT_SOCKET, `${BUILDX} -t shop --load .`].join('\n'), {
      ...ARCHIVE,
      ...IMAGE,
    }));

  for (const [mode, select] of Object.entries(MODES))
    for (const [index, [name, build, files]] of STAND_INS.entries())
      test(`gets a stand-in for ${name}, ${mode}`, index === 0 ? {} : SLOW, () => {
        select();
        return expectUnchanged(build, files);
      });

  for (const [index, [named, build, files]] of REFUSED.entries())
    test(`is refused ${named} (${index})`, index === 0 ? {} : SLOW, async () => {
      await enter(`${build}\n${INSTALL}`, files);
      await addUserState();
      const before = await userState();
      const error = await compare().catch((each) => each);
      expect(error).toMatchObject(unknownFor(named));
      expect(error.message).toMatch(/already built.*HEARSAY_DISPOSABLE=1/);
      expect(await userState()).toBe(before);
    });

  test('gets what would be refused on a disposable machine, and still leaves nothing', SLOW, async () => {
    vi.stubEnv('HEARSAY_DISPOSABLE', '1');
    const reach = 'docker run --rm --network backend tools busybox wget -qO- db/log';
    await expectUnchanged(`docker run -d --network host --cap-add SYS_ADMIN tools sleep 600; ${reach}`, {});
  });

  test("reaches the proxy at the engine's own socket, in a mount namespace", SLOW, () => {
    MODES['in a mount namespace']();
    return expectUnchanged(AT_SOCKET, {});
  });

  test('gives a container the proxy for the socket of the engine', SLOW, () =>
    expectUnchanged(
      `${RUN} -v SOCKET:/var/run/docker.sock -v ${DOCKER}:/docker:ro tools sh -c '! /docker rm -f db 2>&1 | busybox grep -x db'`,
      {},
    ),
  );

  const COPY = `${RUN} -v $PWD:/src:ro -v OUT:/out tools cp /src/source /out/app`;
  const outputs: [string, string, Files][] = [
    ['copies it', `${COPY.replace('OUT', '@/out')}; install -D @/out/app bin/app`, {}],
    ['links to it', `${COPY.replace('OUT', '@/out')}; ln -s @/out bin`, {}],
    [
      'leaves it there',
      COPY.replace('OUT', '@/out'),
      suiteOf('system: serf\nbinary: @/out/app\nbuild: sh -e build.sh'),
    ],
  ];
  for (const [mode, select] of Object.entries(MODES))
    for (const [name, build, files] of outputs)
      test(
        `never runs the new code of a directory outside, if it ${name}, ${mode}`,
        name === 'copies it' ? {} : SLOW,
        async () => {
          select();
          await enter(build.replace('ln -s', 'rm -rf bin; ln -s'), files);
          writeFiles('..', { 'out/app': script('NEW') });
          const result = await oldSide().catch((error) => error);
          const isRefused = mode === 'without a namespace' && name !== 'leaves it there';
          expect(result).toMatchObject(isRefused ? unknownFor('/out') : { versions: ['OLD'] });
        },
      );

  for (const mode of ['in an overlay', 'in a mount namespace'] as const)
    test(`may use a temporary directory, ${mode}`, SLOW, async () => {
      MODES[mode]();
      await enter(
        `out=$(mktemp -d); cp source $out/in; ${RUN} -v $out:/out tools cp /out/in /out/app; install -D $out/app bin/app; rm -r $out`,
      );
      expect((await compare()).versions).toEqual(['OLD']);
    });

  test('does not run the image that Compose has built from the working tree', async () => {
    const compose = 'services: { gen: { build: ., network_mode: none, command: cat /source } }';
    await enter('mkdir -p bin; docker compose run --rm -T gen | tail -n 2 > bin/app; chmod +x bin/app', {
      ...IMAGE,
      'compose.yaml': compose,
    });
    await shell('docker compose build');
    expect((await compare()).versions).toEqual(['OLD']);
  });

  test('leaves a tag that the user moves meanwhile', async () => {
    const wait =
      'docker tag tools other; docker run --name wait --network none tools sh -c "until [ -e /go ]; do sleep 0.1; done"';
    await enter(`if grep -q OLD source; then ${wait}; fi; ${INSTALL}`);
    await addUserState();
    const compared = compare();
    let id = '';
    for (; id === '' && (await Promise.race([compared, sleep(100)])) === undefined;)
      id = await shell('docker ps -qf name=wait');
    await shell(`docker tag tools mine; docker exec ${id} mkdir /go`);
    await compared;
    expect(await shell('docker images --format "{{.Repository}}" | grep -v none | sort')).toBe('mine\nshop\ntools');
  });

  test('is told what it did not get, if it fails', SLOW, async () => {
    await enter(`docker exec db cat /data/log; ${INSTALL}`);
    await addUserState();
    await expect(compare()).rejects.toMatchObject(unknownFor('the container db'));
  });

  test.for([
    ['--network host', "host's network"],
    ['-t 127.0.0.1:9/shop --push', 'push of'],
  ] as const)('is refused %s through Buildx', async ([flags, named]) => {
    await enter(`${BUILDX} ${flags} .`, IMAGE);
    await expect(compare()).rejects.toMatchObject(unknownFor(named));
  });

  test("does not open the files of the user's PostgreSQL", SLOW, async () => {
    const bin = await shell('ls -d /usr/lib/postgresql/*/bin | tail -1');
    await enter(`docker compose up -d --wait pg; docker compose exec -T pg psql -Atc 'select 1'; ${INSTALL}`, {
      'compose.yaml': `services:
  pg:
    { image: postgres-local, network_mode: none, user: '999', stop_signal: SIGINT, volumes: ['/usr:/usr:ro', '@/pgdata:/data'],
      environment: { PATH: '${bin}:/usr/bin', PGDATA: /data, LANG: C }, healthcheck: { test: pg_isready, interval: 1s, retries: 60 },
      command: "sh -c '[ -f /data/PG_VERSION ] || initdb --no-sync; exec postgres'" }`,
    });
    const sql = (text: string): Promise<string> => shell(`docker compose exec -T pg psql -Atc '${text}'`);
    await shell(`mkdir ../base; cd ../base; mkdir -p etc usr; install -dm 1777 tmp var/run/postgresql; ln -s usr/{bin,lib,lib64} .
echo postgres:x:999:999::/tmp:/bin/sh > etc/passwd; tar -c . | docker import - postgres-local; install -d -o 999 -m 700 ../pgdata`);
    await shell('docker compose up -d --wait pg');
    await sql('create table orders as select generate_series(1, 1000)');
    expect((await oldSide()).versions).toEqual(['OLD']);
    expect(existsSync('../pgdata/postmaster.pid')).toBe(true);
    await sql('insert into orders select generate_series(1, 1000)');
    await shell('docker compose kill pg; docker compose up -d --wait pg');
    expect(await sql('select count(*) from orders')).toBe('2000');
  });
});
