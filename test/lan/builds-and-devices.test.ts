import { expect, test } from 'vitest';
import { useLan } from './stage/lan.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';
import { StickApp } from './stage/stick-app.ts';

let app: StickApp;
const lan = useLan(
  () => [],
  ({ lab }) => {
    app = new StickApp(lab);
    return app.setUp();
  },
);
const state = () => app.sh('robonet image list --json; robonet app history zigbee | wc -l');
/** Deploys a copy of the app with a second service, whose build is this. */
const upWith = (instruction, prefix = '') =>
  app.sh(
    `rm -rf copy; cp -r zigbee copy; echo other >copy/index.html; cat >copy/Second
echo 'services: {second: {build: {dockerfile: Second}}}' >copy/compose.override.yaml
! ${prefix} robonet app up copy --name zigbee --yes 2>&1`,
    'laptop',
    `FROM tiny:1\n${instruction}\n`,
  );

test('app up builds the image without the ignored files, and a second one changes nothing', async () => {
  expect(await app.sh('robonet app up zigbee --dry-run')).toContain('build: localhost/zigbee-hub');
  expect(await app.sh('robonet image list')).not.toContain('zigbee');
  expect(await app.sh('robonet app up zigbee --yes 2>&1')).toMatch(
    /^hello from the build[^]*Storing 3 of 6 layers[^]*healthy on a/m,
  );
  expect(await app.sh('robonet app exec zigbee -- ls -A /www')).toBe('data\nindex.html');
  expect(await app.sh('cat /run/robonet/containers/zigbee/hub.check', 'a')).toContain('/dev/zigbee');
  expect(await app.sh('touch zigbee/*; robonet app up zigbee')).toContain('is up to date');
});

test.each(['stop', 'rm --force'])(
  'an unchanged app is not built again, and runs again after podman %s',
  async (verb) => {
    await app.sh(`podman ${verb} --time=0 robonet-zigbee.hub`, 'a');
    expect(await app.sh('robonet app up zigbee 2>&1 || true')).toContain('All steps are in the cache');
    await app.eventually('curl -fsSm 2 127.0.0.1:8080 && robonet app list --check', 'a');
  },
);

test('a changed file reaches each node as one layer', async () => {
  for (const fetched of await app.changeSource('two')) expect(fetched).toMatch(/^1 of 6 layers.*$/);
  expect(await app.sh('curl -fsS 127.0.0.1:8080', 'a')).toBe('two');
});

test("a build has a container's rights, and a failed or interrupted one changes nothing", async () => {
  const before = await state();
  const output = await upWith(
    'RUN busybox ip -o address; busybox mount -t tmpfs x /tmp; cat /proc/self/oom_score_adj; exit 3',
  );
  expect(output).toMatch(/inet 10\.88\.[^]*mount: permission denied[^]*^1000$[^]*a: the build failed/m);
  expect(await upWith('RUN --network=host true')).toContain("more than a container's rights");

  const interrupted = upWith('RUN sleep 987', 'sh -c \'echo $$ >pid; exec "$@"\' sh');
  expect(await app.eventually('cat /proc/$(pgrep -xf "sleep 987")/cgroup', 'a')).toMatch(
    /^(?![^]*buildah)[^]*_build.service/,
  );
  await app.sh('kill -INT $(cat pid)');
  await interrupted;
  await app.eventually('! pgrep -xf "sleep 987"', 'a');
  expect(await app.sh('robonet app up zigbee')).toContain('is up to date');
  expect(await state()).toBe(before);
});

test.each([
  ['here-document', (text) => `ARG A=1\nRUN <<EOF\necho ${text} >/www/page\nEOF`],
  ['mounted file', () => 'RUN --mount=source=page,target=/page cat /page >/www/page'],
])("an edited %s is deployed despite Podman's cache", async (_title, stepOf) => {
  const deploy = `robonet app up cached --yes >&2; robonet app exec cached -- cat /www/page`;
  await app.sh(`mkdir -p cached; echo 'services: {web: {build: ., init: true}}' >cached/compose.yaml`);
  for (const text of ['one', 'two']) {
    const dockerfile = `FROM tiny:1\n${stepOf(text)}\n`;
    expect(await app.sh(`cat >cached/Dockerfile; echo ${text} >cached/page; ${deploy}`, 'laptop', dockerfile)).toBe(
      text,
    );
  }
  await app.sh('robonet app down cached --yes');
});

test('a cache mount lasts, a secret can be a variable, and a copy from a stage can exclude files', async () => {
  const dockerfile = `FROM tiny:1 AS files
RUN mkdir -p /a/b && touch /a/b/kept /a/b/out /a/out
FROM tiny:1
COPY --from=files --exclude=out /a /www/a
COPY page /page
RUN --mount=type=cache,target=/cache --mount=type=secret,id=key,env=KEY echo $(cat /page) \${#KEY} >>/cache/log && cat /cache/log >/www/log
`;
  const compose = '{services: {web: {build: {secrets: [key]}, init: true}}, secrets: {key: {environment: KEY}}}';
  await app.sh(`mkdir lasting; echo '${compose}' >lasting/compose.yaml; cat >lasting/Dockerfile`, 'laptop', dockerfile);
  for (const page of ['one', 'two'])
    await app.sh(`echo ${page} >lasting/page; KEY="it's" robonet app up lasting --yes`);
  expect(await app.sh('robonet app exec lasting -- cat /www/log')).toBe('one 4\ntwo 4');
  expect((await app.sh('robonet app exec lasting -- find /www/a -type f')).split('\n').sort()).toEqual([
    '/www/a/b/kept',
    '/www/a/b/out',
  ]);
  await app.sh('robonet app down lasting --yes');
});

test('--watch syncs saved and deleted files into a service without a build', async () => {
  const rule = '{action: sync, path: site, target: /www}';
  await app.sh(`mkdir -p synced/site; cd synced; echo old >site/index.html
echo 'services: {web: {image: "tiny:1", init: true, develop: {watch: [${rule}]}}}' >compose.yaml`);
  const watching = app
    .sh('echo $$ >pid; exec robonet app up synced --watch --yes >watch.log 2>&1')
    .catch(() => undefined);
  await app.eventually('grep "Watching for changes" watch.log');
  await app.sh('rm synced/site/index.html; echo new >synced/site/page');
  await app.eventually(`robonet app exec synced -- sh -c 'grep new /www/page && test ! -e /www/index.html'`);
  await app.sh('kill -INT $(cat pid)');
  await watching;
  await app.sh('robonet app down synced --yes');
});

test('the app stops without its stick, returns under another number, and follows it with its data', async () => {
  await app.unplug('a');
  await app.eventually('{ robonet status || :; } | grep "Dongle.* is missing"');
  await app.plug('a', 1);
  await app.eventually('robonet service list zigbee --check');
  expect(await app.sh('robonet node a')).toMatch(/ttyUSB1[^]*by-id/);
  await app.moveStick('a', 'b');
  await expectNobodyQuarantined(lan);
});

test('a balena project runs on both nodes, and commands reach all or one of them', async () => {
  const compose = `version: '2.1'
services:
  kiosk:
    build: .
    restart: always
    deploy: {mode: global, update_config: {parallelism: 0}}
    labels: {io.balena.features.dbus: '1', io.balena.features.procfs: '1', io.balena.features.journal-logs: '1'}
    device_cgroup_rules: ['c 188:* rmw']
    tmpfs: ['/cache:uid=1000,gid=50,mode=750,size=1m']
`;
  await app.sh('mkdir kiosk; echo page >kiosk/page; cat >kiosk/docker-compose.yml', 'laptop', compose);
  const template = 'FROM tiny:1\nENV BUILT=%%BALENA_SERVICE_NAME%%-%%BALENA_ARCH%%\nCOPY --link page /page\n';
  await app.sh('cat >kiosk/Dockerfile.template', 'laptop', template);
  expect(await app.sh('robonet app up kiosk --yes 2>&1')).toMatch(/all devices that match[^]*healthy on a, b/);
  const onAll = async (script) =>
    (await app.sh(`robonet app exec kiosk --all -- sh -c '${script}'`)).split('\n').sort();
  await app.sh('robonet app restart kiosk --on b');
  expect(await onAll('echo $BUILT $(cat /page; busybox stat -c %u:%g:%a /cache; ls /host/run/dbus)')).toEqual(
    ['a', 'b'].map((node) => expect.stringMatching(`^${node} \\| kiosk-a\\w+64 page 1000:50:750 .*system_bus_socket`)),
  );
  await app.sh('robonet app cp kiosk kiosk/page kiosk:/cache/note --all');
  await onAll('echo $ROBONET_NODE >>/cache/note');
  await app.sh('robonet app cp kiosk kiosk:/cache/note notes --all');
  expect(await app.sh('cat notes/a/note notes/b/note')).toBe('page\na\npage\nb');
  expect(await app.sh("! robonet app exec kiosk --all -- sh -c '[ $ROBONET_NODE = a ]' 2>&1")).toContain(
    'b: exit code 1',
  );
  await app.sh('robonet app stop kiosk --on b');
  await app.sh('! grep robonet-subpaths/kiosk /proc/mounts', 'b');
  expect(await onAll('echo here')).toEqual(['a | here']);
});
