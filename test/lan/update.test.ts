/**
 * CONF-08: a signed release takes the place of the agent, and the power is cut in the middle. Neighbours pass it on without the internet, an interrupted copy goes
 * on where it stopped, and one node has the others follow. The previous one comes back by itself where a new one does not rejoin within two minutes, and reports
 * it. A release that is not what was signed, or not for this machine, changes nothing. One machine has systemd, the other none.
 */
import { copyFile, open, readdir, readFile, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import type { Host } from './lab/host/host.ts';
import { eventsOf, robonet, robonetOk, robonetRefused, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, agentPid, expectHealthy, fingerprintOf, found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { Publisher } from './stage/releases.ts';

const NEXT = 'aaaaaaaaaaaa';
const MUTE = 'bbbbbbbbbbbb';
const LAST = 'cccccccccccc';
/** The two minutes of a trial pass in twelve seconds. */
const CLOCK_RATE = 10;

let publisher: Publisher;
let build = '';

const lan = useLan(
  () => [{ name: 'laptop' }, { name: 'server', kind: 'booted' }],
  async () => {
    const laptop = lan.host('laptop');
    const server = lan.host('server');
    for (const host of [laptop, server]) await copyFile(robonetProgram(), host.path('/usr/local/bin/robonet'));
    await found(laptop, { trustProfile: 'lab', admission: 'token' });
    await robonetOk(server, ['agent', 'install']);
    await adopt(laptop, [server]);
    // Newcomers may send a few kilobytes a second; a voter is trusted from the beginning.
    await robonetOk(laptop, ['voters', 'add', 'server']);
    build = await buildOf(server);
    publisher = await Publisher.at(() => server.path('/var/tmp/releases'));
    await publisher.publish('next.gz', [[build, NEXT]]);
    await waitFor('both vote', { withinMs: 60_000, evidence: lan.evidence }, async () => {
      const { mesh } = await statusOf(server);
      if (mesh?.voters !== 2) throw new Error(`${String(mesh?.voters)} voters`);
      return true;
    });
  },
);

async function buildOf(host: Host = lan.host('server')): Promise<string> {
  const { agent } = (await statusOf(host)) as unknown as { readonly agent: { readonly build: string } };
  return agent.build;
}

const KEY = ['--key', '/var/tmp/releases/release.pub'];
const update = (name: string, ...words: readonly string[]): readonly string[] => [
  'update',
  '--file',
  `/var/tmp/releases/${name}`,
  ...words,
];

test('a release that is not what was signed, or not for this machine, changes nothing', async () => {
  const server = lan.host('server');
  const pid = await agentPid(server);
  expect((await robonetRefused(server, update('next.gz'))).code).toBe('RN-AGENT-026');
  expect(
    (await robonetRefused(server, update('next.gz', '--key', '/var/tmp/releases/stranger.pub'))).message,
  ).toContain('made with the key');
  for (const name of ['short', 'altered']) {
    await copyFile(join(publisher.folder, 'next.gz'), join(publisher.folder, name));
    await copyFile(join(publisher.folder, 'next.gz.minisig'), join(publisher.folder, `${name}.minisig`));
  }
  await truncate(join(publisher.folder, 'short'), 15_000_000);
  const file = await open(join(publisher.folder, 'altered'), 'r+');
  await file.write(Buffer.of(0), 0, 1, 15_000_000);
  await file.write(Buffer.of(1), 0, 1, 15_000_001);
  await file.close();
  for (const name of ['short', 'altered'])
    expect((await robonetRefused(server, update(name, ...KEY))).message).toContain('truncated, corrupted or modified');
  // The mark of ARM in the head of an executable.
  await publisher.publish('foreign', [], (bytes) => bytes.writeUInt16LE(process.arch === 'x64' ? 183 : 62, 18));
  expect((await robonetRefused(server, update('foreign', ...KEY))).message).toContain(
    `and this machine is ${process.arch}`,
  );
  for (const host of [server, lan.host('laptop')])
    await waitFor(`${host.name} has heard of it`, { withinMs: 30_000, evidence: lan.evidence }, async () =>
      (await eventsOf(host)).some(
        ({ code, text }) =>
          code === 'UPDATE_REFUSED' && /^server reports: .*foreign is for \w+, and this machine is/.test(text),
      ),
    );
  expect(await server.check(['ls', '-A', '/usr/local/bin'])).toBe('robonet\n');
  expect([await agentPid(server), await buildOf(), server.has('/etc/robonet/release.pub')]).toEqual([
    pid,
    build,
    false,
  ]);
});

test('CONF-08 the power fails in the middle of an update: the machine comes back with the new release, as itself', async () => {
  const server = lan.host('server');
  const fingerprint = await fingerprintOf(server);
  const running = await server.start(['robonet', ...update('next.gz', ...KEY)]);
  await waitFor(
    'the release is on trial',
    { withinMs: 60_000, everyMs: 20 },
    async () => server.has('/var/lib/robonet/trial') || Promise.reject(new Error('not yet')),
  );
  await server.powerCut();
  await running.ended.catch(() => undefined);
  await server.powerOn();
  await waitFor(
    'a release has proved itself',
    { withinMs: 60_000, evidence: lan.evidence },
    async () => !server.has('/var/lib/robonet/trial') || Promise.reject(new Error('on trial')),
  );
  await expectHealthy([lan.host('laptop'), server]);
  expect(await fingerprintOf(server)).toBe(fingerprint);
  // Cut before the last rename it is the old one, which can be updated again.
  if ((await buildOf()) === build) await robonetOk(server, update('next.gz'), { timeoutMs: 60_000 });
  expect(await buildOf()).toBe(NEXT);
  expect((await eventsOf(server)).map(({ code }) => code)).toContain('UPDATE_DONE');
});

// Not shown: mixed versions. These releases differ only in their build id; `upgrade-itself.test.ts` mixes real ones.
test('CONF-08 neighbours pass a release on, and an interrupted copy goes on where it stopped', async () => {
  const laptop = lan.host('laptop');
  // Whose releases count is for each machine to know.
  expect((await robonetRefused(laptop, ['update'])).code).toBe('RN-AGENT-026');
  await laptop.writeFile('/etc/robonet/release.pub', await readFile(join(publisher.folder, 'release.pub'), 'utf8'));
  const interrupted = await laptop.start(['robonet', 'update']);
  const incoming = laptop.path('/var/lib/robonet/release');
  await waitFor('some of it is here', { withinMs: 30_000, everyMs: 20 }, async () => {
    const [name] = await readdir(incoming);
    return (
      (name !== undefined && (await stat(join(incoming, name))).size > 0) || Promise.reject(new Error('nothing yet'))
    );
  });
  interrupted.child.kill('SIGINT');
  expect((await interrupted.ended).code).not.toBe(0);
  const startedAt = performance.now();
  const result = await laptop.run(['robonet', 'update'], { timeoutMs: 90_000 });
  record({
    useCase: 'CONF-08',
    what: 'the rest of a release from a neighbour, installed and proven',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: null,
  });
  expect(result.code, result.stderr).toBe(0);
  expect(result.stderr).toMatch(/from server\n.* already downloaded\n/);
  expect(await buildOf(laptop)).toBe(NEXT);
});

test('CONF-08 one node has the others follow when a person at another voter agrees; back to the previous release by command', async () => {
  const laptop = lan.host('laptop');
  const server = lan.host('server');
  // As minisign dates what it signs.
  await publisher.publish('last.gz', [[build, LAST]], undefined, 'timestamp:1800000000\tfile:last.gz');
  expect(await robonetOk(server, update('last.gz'), { timeoutMs: 60_000 })).toMatchObject({
    changed: true,
    to: { build: LAST },
  });
  expect((await robonetRefused(server, update('next.gz'))).code).toBe('RN-AGENT-029');
  await expectHealthy([laptop, server]);
  const spreadTo = async (name: string): Promise<void> => {
    const everywhere = robonet(server, ['update', '--everywhere'], { timeoutMs: 120_000 });
    const { value: request } = await waitFor(
      'the laptop sees what is asked',
      { withinMs: 20_000, evidence: lan.evidence },
      async () => {
        const [found] = (await statusOf(laptop)).approvals;
        if (found === undefined) throw new Error('nothing waits');
        return found;
      },
    );
    expect(request.what).toContain(LAST);
    await robonetOk(laptop, ['approve', request.id.slice(0, 8), '--yes']);
    const { document, result } = await everywhere;
    expect(result.code, result.stderr).toBe(0);
    expect(document).toMatchObject({ nodes: [name], release: { build: LAST } });
    expect(await buildOf(lan.host(name))).toBe(LAST);
  };
  const rollBack = async (): Promise<void> => {
    expect(await robonetOk(server, ['update', '--rollback'], { timeoutMs: 60_000 })).toMatchObject({
      changed: true,
      to: { build: NEXT },
    });
    await expectHealthy([laptop, server]);
  };
  await spreadTo('laptop');
  for (const host of [laptop, server])
    expect(await host.check(['stat', '-c', '%a', '/usr/local/bin/robonet'])).toBe('755\n');
  expect(await robonetOk(server, ['update', '--everywhere'])).toMatchObject({ nodes: [], skipped: [] });
  await rollBack();
  // The node that runs the command is now the outdated one.
  expect(await robonetOk(laptop, ['update', '--everywhere', '--dry-run'])).toMatchObject({
    would: [expect.stringContaining('update server to')],
  });
  await spreadTo('server');
  await rollBack();
});

test('CONF-08 a release that does not find its mesh again is taken back by itself, and that is reported', async () => {
  const laptop = lan.host('laptop');
  const server = lan.host('server');
  await publisher.publish('mute', [
    [build, MUTE],
    ['_25519_ChaChaPoly_SHA256', '_25519_ChaChaPoly_SHA257'],
  ]);
  await server.writeFile('/etc/robonet/config.yaml', `clock_rate: ${CLOCK_RATE}\n`);
  const startedAt = performance.now();
  const updating = robonet<{ readonly error: { readonly code: string; readonly message: string } }>(
    server,
    update('mute'),
    { timeoutMs: 90_000 },
  );
  await waitFor(
    'it runs',
    { withinMs: 60_000, everyMs: 100 },
    async () => (await buildOf()) === MUTE || Promise.reject(new Error('not yet')),
  );
  // Whatever comes after it has a voter's clock again.
  await server.writeFile('/etc/robonet/config.yaml', '');
  const { document, result } = await updating;
  record({
    useCase: 'CONF-08',
    what: 'from a release that cannot rejoin to the previous one (clock ten times as fast)',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: 120_000,
  });
  expect(result.code).toBe(1);
  expect(document.error).toMatchObject({ code: 'RN-AGENT-025' });
  expect(document.error.message).toContain('no member of its mesh responds to it');
  expect(await buildOf()).toBe(NEXT);
  await expectHealthy([laptop, server]);
  // The one that was taken back has used up what there was to go back to.
  expect((await robonetRefused(server, ['update', '--rollback'])).code).toBe('RN-AGENT-027');
  await robonetOk(server, ['agent', 'uninstall']);
  expect(await server.check(['ls', '-A', '/usr/local/bin'])).toBe('robonet\n');
});
