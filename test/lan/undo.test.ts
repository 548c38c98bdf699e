/** `a` is the only voter and has the admin's key. `b` is a verified member without a key. */
import { expect, test } from 'vitest';
import { pluginFiles } from '#test/kit/plugins.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

/** The admin's app is protected. The others were deployed without a key. */
const PORTS = { vault: 8081, notes: 8082, wiki: 8083 };
const IMPORTS = 45;

const sh = async (host, script, stdin?) =>
  (
    await lan
      .host(host)
      .check(['bash', '-eo', 'pipefail', '-c', `exec 2>&1; cd /root; ${script}`], { timeoutMs: 400_000, stdin })
  ).trim();
const eventually = (what, check) =>
  waitFor(what, { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence }, () => check().then(() => true));
const push = async (host, app, text) =>
  sh(host, 'robonet image push -', await tinyImage({ name: `localhost/${app}:1`, text, applets: ['rm'] }));
const deploy = (host, app, script = '') => {
  const web = {
    image: `localhost/${app}:1`,
    ports: [`${PORTS[app]}:8080`],
    command: ['sh', '-ec', `${script} exec httpd -f -p 8080 -h /`],
    volumes: ['data:/data'],
    stop_grace_period: '1s',
  };
  const compose = JSON.stringify({ services: { web }, volumes: { data: {} } });
  return sh(host, `mkdir -p ${app}; cd ${app}; cat >compose.yaml; robonet app up --yes`, compose);
};
const member = (method, input, file?) => {
  const body =
    file === undefined
      ? `-d '${JSON.stringify(input)}'`
      : `-H 'robonet-input: ${Buffer.from(JSON.stringify(input)).toString('base64url')}' --data-binary @${file}`;
  return sh(
    'b',
    `curl -sS --fail-with-body --unix-socket /run/robonet/agent.sock ${body} http://localhost/v1/${method}`,
  );
};
const resultOf = async (method, input) => JSON.parse(await member(method, input)).result;
const holderOf = async (volume) => (await resultOf('volumes.list', { volume }))[0].holder;
const read = async (app, path) => sh(await holderOf(app), `curl -fsS -m 20 http://127.0.0.1:${PORTS[app]}/${path}`);

const lan = useLan(
  () => ['a', 'b'].map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b')]);
    await waitForMembers(lan.host('a'), ['a', 'b']);
    await sh('a', 'robonet node verify b');
  },
);

test('after a member has done all the damage that it can, one undo returns every app with its data', async () => {
  for (const app of Object.keys(PORTS)) await push('a', app, app);
  await sh('b', 'robonet name add printer --port 9001');
  await Promise.all([deploy('a', 'vault'), deploy('b', 'notes', 'test ! -e /data/wiped;'), deploy('b', 'wiki')]);
  for (const [file, text] of Object.entries(pluginFiles('greet', '#!/bin/sh\necho hello')))
    await sh('a', `mkdir -p greet; cat >greet/${file}`, text);
  await sh('a', 'robonet plugin install greet --on a; robonet store s3-key add camera');
  const lists = () => sh('a', 'robonet store s3-key list --json; robonet name list | cut -d" " -f1 | sort');
  const before = {
    lists: await lists(),
    holder: await holderOf('wiki'),
    source: await resultOf('services.source', { name: 'notes' }),
  };
  // `--since` is rounded, and the command takes time to start.
  await sh('a', 'sleep 2');
  const since = Date.now();
  await sh('a', 'sleep 5');
  for (const app of Object.keys(PORTS))
    await sh('a', `robonet app exec ${app} web -- sh -c 'echo ${app} data >/data/note'`);

  await sh('b', 'echo junk >junk; tar cf junk.tar junk');
  const wipe = { container: 'web', command: ['rm', '/data/note'] };
  await expect(member('services.exec', { name: 'vault', ...wipe })).rejects.toThrow('protected');
  await expect(member('volumes.import', { volume: 'vault/data' }, 'junk.tar')).rejects.toThrow('protected');
  await expect(member('services.stop', { name: 'vault' })).rejects.toThrow('protected');

  const damageData = async () => {
    await member('services.exec', { name: 'wiki', ...wipe });
    await expect(read('wiki', 'data/note')).rejects.toThrow('404');
    await member('services.scale', { name: 'wiki', replicas: 0 });
    for (let count = 0; count < IMPORTS; count += 1)
      await eventually('the volume is not busy', () => member('volumes.import', { volume: 'wiki/data' }, 'junk.tar'));
    const snapshot = (await resultOf('volumes.snapshots', { volume: 'wiki' })).findLast(
      ({ label }) => label === 'undo',
    ).id;
    await member('volumes.restore', { volume: 'wiki', snapshot });
    const { request } = await resultOf('volumes.remove-snapshot', { volume: 'wiki', snapshot });
    await member('approvals.cancel', { request });
    await member('volumes.move', { volume: 'wiki', to: before.holder === 'a' ? 'b' : 'a' });
  };
  // Its version wipes the data at each start, and the owner's version does not start on what is left.
  const replaceProgram = async () => {
    for (const text of ['first', 'second', 'third']) {
      await push('b', 'notes', text);
      await deploy('b', 'notes', `rm -f /data/note; echo ${text} >/data/wiped;`);
      await sh('b', 'robonet app update notes --yes');
    }
    expect(await read('notes', 'www/index.html')).toBe('third');
    expect(await resultOf('images.prune', {})).not.toEqual([]);
  };
  await Promise.all([damageData(), replaceProgram()]);
  await member('ingress.remove', { name: 'printer' });
  await member('plugins.remove', { name: 'greet' });
  await member('s3.remove-key', { name: 'camera' });
  await member('s3.add-key', { name: 'thief' });
  await member('pools.deploy', { pool: 'miner', workers: { command: ['sleep', '600'] } });
  await member('services.apply', { name: 'squatter', spec: { command: ['sleep', '600'] } });

  const timeline = await sh('a', 'robonet timeline --limit 1000');
  for (const text of ['run a command in wiki', 'import the volume wiki/data', 'remove unused images'])
    expect.soft(timeline).toContain(`b asked to ${text}`);
  const undo = (flags) =>
    sh('a', `robonet sentinel undo b --since ${Math.ceil((Date.now() - since) / 1_000)}s ${flags}`);
  expect.soft(await undo('--keep-data --dry-run')).not.toContain('return its data');
  const said = await undo('--yes');
  expect.soft(said).not.toContain('not reverted');
  for (const app of Object.keys(PORTS))
    expect([await read(app, 'www/index.html'), await read(app, 'data/note')]).toEqual([app, `${app} data`]);
  expect({
    lists: await lists(),
    holder: await holderOf('wiki'),
    source: await resultOf('services.source', { name: 'notes' }),
  }).toEqual(before);
  expect(await sh('a', 'robonet service list')).not.toContain('squatter');
  await expect(member('pools.undeploy', { pool: 'miner', dryRun: true })).rejects.toThrow('has no workers');
  await eventually('the plugin runs', () => sh('a', 'robonet run --no-input --skill greet | grep hello'));
  expect(await undo('--yes')).toContain('There is no change by b');
}, 900_000);
