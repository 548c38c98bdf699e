/** What an app writes outside its named volumes: to an image's volume, to a single file, and to its container. */
import { expect, test } from 'vitest';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const COMPOSE = `services:
  db:
    image: localhost/db:1
    restart: always
    command: [sh, -c, 'echo "started as $$MODE"; [ $$MODE != bad ] && exec sleep 9999']
    environment: {MODE: good}
    volumes: [./app.db:/app.db, ./site.conf:/site.conf]
`;
const sh = async (script, stdin?) =>
  (
    await lan.host('a').check(['bash', '-eo', 'pipefail', '-c', `mkdir -p /root/shop; cd /root/shop; ${script}`], {
      timeoutMs: 240_000,
      stdin,
    })
  ).trim();
const inApp = (script, app = 'shop') => sh(`robonet app exec ${app} db -- sh -ec '${script}' </dev/null | xargs`);
const api = async (method, input) =>
  JSON.parse(
    await sh(
      `curl -sS --fail-with-body --unix-socket /run/robonet/agent.sock -H content-type:application/json -d @- http://agent/v1/${method}`,
      JSON.stringify(input),
    ),
  ).result;

const lan = useLan(
  () => [{ name: 'a', kind: 'full', programs: { robonet: robonetProgram() } }],
  async () => {
    await found(lan.host('a'));
    const image = await tinyImage({ name: 'localhost/db:1', text: 'db', config: { Volumes: { '/db': {} } } });
    await sh('robonet image push -', image);
    await sh('cat >compose.yaml; : >app.db; echo first >site.conf; chown 1000 app.db; chmod 600 app.db', COMPOSE);
  },
);

test('a definition of release 0.6 keeps its data through a restart, a failed update and its next deployment', async () => {
  const bundleOf = async (text) =>
    (await api('images.put-files', { files: [{ path: '', mode: 0o644, content: btoa(text) }] })).digest;
  const mounts = [
    { type: 'files', source: await bundleOf(''), target: '/app.db' },
    { type: 'files', source: await bundleOf('first\n'), target: '/site.conf' },
  ];
  const containers = { db: { image: 'localhost/db:1', command: ['sleep', '9999'], mounts } };
  await api('services.apply', { name: 'old', spec: { containers } });
  await expect.poll(() => sh('robonet app list old'), { timeout: 60_000, interval: 1_000 }).toContain('healthy');
  await inApp('echo order >/db/orders; echo kim >/app.db', 'old');
  await sh('rm /var/lib/robonet-containers/.files/old/*.bundle; robonet app restart old');
  expect(await inApp('cat /db/orders /app.db', 'old')).toBe('order kim');

  await sh('cp -a . ../old; cd ../old; sed -i s/good/bad/ compose.yaml; ! robonet app up --yes');
  expect(await inApp('cat /db/orders /app.db; echo later >>/db/orders; echo lee >>/app.db', 'old')).toBe('order kim');

  const said = await sh('cd ../old; cp ../shop/compose.yaml .; echo second >site.conf; robonet app up --yes 2>&1');
  expect(said).toContain('/app.db moves into the volume');
  expect(await inApp('cat /db/orders /app.db /site.conf; echo last >>/app.db', 'old')).toBe(
    'order later kim lee second',
  );
  expect(
    await sh(
      'find /var/lib/robonet-containers/old /var/lib/robonet-containers/.files/old -type f -size +0 ! -name "*.bundle" || true',
    ),
  ).toBe('');

  await sh('robonet app rollback old --yes');
  expect(await inApp('cat /db/orders /app.db /site.conf', 'old')).toBe('order later kim lee last first');
  await sh('robonet app down old --yes');
}, 400_000);

test('a writable file keeps its owner and its changes, and takes an edit unless the app has changed it', async () => {
  await sh('robonet app up --yes');
  expect(await inApp('ls -ln /app.db')).toMatch(/^-rw------- 1 1000 /);
  await inApp('echo kim >/app.db; echo order >/db/orders');
  expect(await sh('echo second >site.conf; robonet app up --yes')).toContain('send ./site.conf');
  expect(await inApp('cat /app.db /site.conf /db/orders')).toBe('kim second order');

  const refusal = await sh('echo mine >app.db; ! robonet app up --yes 2>&1');
  expect(refusal).toMatch(/yours: mine\s+the app's: kim/);
  await sh(`${/robonet volume import [^`]+/.exec(refusal)[0]}; robonet app up --yes`);
  expect(await inApp('cat /app.db; echo theirs >/app.db')).toBe('mine');
  await sh('echo other >app.db; robonet app cp shop db:/app.db ./app.db; robonet app up --yes');
  expect(await inApp('cat /app.db')).toBe('theirs');
}, 300_000);

test('a stop keeps the containers and their log, and a removal ends them', async () => {
  await inApp('echo own >/own');
  await sh('robonet app stop --yes');
  expect(await sh('robonet app logs')).toContain('started as good');
  await sh('robonet app start --yes');
  expect(await inApp('cat /own /app.db')).toBe('own theirs');
  await sh('robonet app stop --yes; robonet app down --yes');
  await expect.poll(() => sh('podman ps --all --quiet'), { timeout: 30_000, interval: 1_000 }).toBe('');
  await sh('! grep robonet-subpaths /proc/mounts');
}, 200_000);

test('a renamed project starts from its newest data, and not from its stale files', async () => {
  const refusal = await sh('mv /root/shop /root/store; cd /root/store; ! robonet app up --yes 2>&1');
  expect(refusal).toContain('robonet app rename shop store');
  await sh('cd /root/store; robonet app rename shop store; robonet app up --yes');
  expect(await inApp('cat /app.db /db/orders', 'store')).toBe('theirs order');
}, 200_000);

test("a writable .env gets the owner's edits, and keeps the app's changes", async () => {
  const compose = COMPOSE.replace(/volumes: .*/, 'volumes: [./.env:/.env]');
  const up = (key) => `cd /root/site; echo KEY=${key} >.env; robonet app up --yes 2>&1`;
  await sh(`mkdir ../site; cat >../site/compose.yaml; ${up('hunter2')}`, compose);
  expect(await sh(up('hunter3'))).not.toContain('hunter');
  expect(await inApp('cat /.env; echo KEY=generated >/.env', 'site')).toBe('KEY=hunter3');
  expect(await sh(`${up('hunter4')} || true`)).toContain('both you and site have changed');
  expect(await inApp('cat /.env', 'site')).toBe('KEY=generated');
}, 200_000);
