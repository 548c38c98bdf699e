import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { eventsOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const lan = useLan(() => [
  { name: 'laptop', programs: { robonet: robonetProgram() } },
  { name: 'pi', kind: 'booted', programs: { robonet: robonetProgram() } },
]);
const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 90_000, everyMs: 500, evidence: lan.evidence }, () => sh(script, host).then(() => true));

test('a new member pipes 40 MB to a slow reader', async () => {
  await found(lan.host('laptop'));
  await adopt(lan.host('laptop'), [lan.host('pi')]);
  await waitForMembers(lan.host('laptop'), ['laptop', 'pi']);
  const digest = await sh('head -c 40000000 /dev/urandom | tee /srv/big | sha256sum');
  expect(await sh('robonet run --on pi -- cat < /srv/big | (sleep 7; sha256sum)')).toBe(digest);
});

test('closing the pipe stops the command', async () => {
  expect(await sh('(robonet run --on pi -- yes || true) | head -c 20000000 | wc -c')).toBe('20000000');
  await eventually('robonet tasks | grep -E "(cancelled|overflow).* yes"');
});

test('run --all passes standard input to every node', async () => {
  expect(await sh('echo hello | robonet run --all -- cat')).toMatch(/^--- (laptop, pi|pi, laptop): exit code 0\nhello/);
});

test('a file goes to a node and comes back over a saturated link, and the node is never suspected', async () => {
  const digest = await sh('head -c 5000000 /srv/big | tee /srv/file | sha256sum');
  await sh('robonet file put /srv/file pi:/srv/file');
  await lan.host('laptop').limitRate('5mbit');
  await lan.host('pi').limitRate('5mbit');
  expect(await sh('robonet file get pi:/srv/file - | sha256sum')).toBe(digest);
  expect((await eventsOf(lan.host('laptop'))).filter(({ code }) => /^MEMBER_(SUSPECT|DOWN)/.test(code))).toEqual([]);
});

test('a task is listed as interrupted after both machines lost power', async () => {
  const id = await sh('robonet run --on pi --detach -- sleep 600');
  const names = ['laptop', 'pi'];
  for (const name of names) await eventually(`test -s /var/lib/robonet/tasks/${id}.running`, name);
  for (const name of names) await lan.host(name).powerCut();
  for (const name of names.toReversed()) await lan.host(name).powerOn();
  // This host has no service manager.
  await sh('robonet agent start');
  for (const name of names) await eventually(`robonet tasks | grep -E "${id} +interrupted"`, name);
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
