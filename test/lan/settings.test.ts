import { expect, test } from 'vitest';
import { record } from './lab/report.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NODES = ['laptop', 'attic-pi', 'raspberrypi', 'nas', 'shed'];
const lan = useLan(
  () => NODES.map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), NODES.slice(1).map(lan.host));
    await waitForMembers(lan.host('laptop'), NODES);
  },
);
const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const valueOn = (node) => sh(`robonet config get tasks_per_user --node ${node}`, node);

test('CONF-01 a changed setting shows on all five nodes, with who, when and the difference', async () => {
  const beganAt = performance.now();
  expect(await sh('robonet config set tasks_per_user 9')).toContain('Every node has the change');
  record({
    useCase: 'CONF-01',
    what: 'a setting is on five nodes',
    measuredMs: performance.now() - beganAt,
    promisedMs: 2_000,
  });
  for (const node of NODES) expect(await valueOn(node)).toBe('9');
  const [change] = JSON.parse(await sh('robonet config history --json', 'nas')).changes;
  expect(change).toMatchObject({ by: 'root via laptop', edits: [{ key: 'tasks_per_user', from: null, to: 9 }] });
  expect(change.at).toBeGreaterThan(performance.timeOrigin);
});

test('CONF-02 an invalid value or key is refused with path, form and nearest key, and no node changes', async () => {
  expect(await sh('! robonet config set log_levle debug 2>&1')).toMatch(/did you mean log_level .*debug/);
  expect(await sh('! robonet config set port 70000 2>&1')).toMatch(/port: 70000 is not allowed; expected .*1 to 65535/);
  expect(JSON.parse(await sh('robonet config history --json')).changes).toHaveLength(1);
});

test('CONF-06 explain lists the layers with the winner, and unset falls back to the next', async () => {
  await sh('robonet node label attic-pi room=attic; robonet config set tasks_per_user 6 --label room=attic');
  await sh('robonet config set tasks_per_user 4 --node attic-pi');
  expect(await sh('robonet config explain tasks_per_user --node attic-pi')).toMatch(
    /mesh +9 .*\n +label room=attic +6 .*\n +node attic-pi +4 .*in effect/,
  );
  expect(await sh('robonet config unset tasks_per_user --node attic-pi')).toMatch(
    /attic-pi +tasks_per_user +6 +label room=attic/,
  );
  await sh('robonet config rollback 1');
  expect(await valueOn('attic-pi')).toBe('9');
});

test('a renamed node answers to its new name', async () => {
  expect(await sh('robonet node rename raspberrypi cellar >&2; robonet run --on cellar -- uname -n')).toBe(
    'raspberrypi',
  );
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
