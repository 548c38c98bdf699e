/** WFL-01 is in journeys/workflows.test.ts, and WFL-09 in schedule.test.ts. */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { robonet, robonetOk, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { apiOf } from './stage/leaders.ts';
import { adopt, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';
import { foundWithVoters, stepsOf } from './stage/workflows.ts';

const NAMES = ['attic', 'shed', 'cellar'];
/** `mark NAME` appends a line to a file on its node. `mark NAME GATE` then waits for the file GATE. */
const CONFIG = `skills: { mark: [sh, -c, 'echo "$1" >> /srv/marks/log; while [ -n "$2" ] && [ ! -e "/srv/marks/$2" ]; do sleep 0.1; done; echo "$1"', mark] }
folders: { clips: /srv/clips }
`;

const lan = useLan(
  () => [...NAMES, 'porch'].map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    for (const host of voters()) {
      await host.writeFile('/etc/robonet/config.yaml', CONFIG);
      // Tasks that run at once have different accounts.
      await host.check(['sh', '-ec', 'mkdir -m 777 /srv/marks /srv/clips; install -m 666 /dev/null /srv/marks/log']);
    }
    await foundWithVoters(voters(), () =>
      robonetOk(lan.host('attic'), ['task', 'grant', 'mark', '--write', '/srv/marks', '--yes']),
    );
  },
);

const voters = () => NAMES.map(lan.host);
const others = (name) => voters().filter((host) => host.name !== name);
const until = async (what, look) =>
  (await waitFor(what, { withinMs: 90_000, everyMs: 200, evidence: lan.evidence }, look)).value;
const show = (host, run) => apiOf(host).call('workflows.show', { run });
const finished = async (host, run) =>
  (await robonet(host, ['workflow', 'show', run, '--watch'], { timeoutMs: 120_000 })).document;
const stepIs = (host, run, step, state) =>
  until(`${step} is ${state}`, async () => stepsOf(await show(host, run))[step].state === state);

async function marks(prefix) {
  const logs = await Promise.all(voters().map((host) => host.readFile('/srv/marks/log')));
  return logs.flatMap((log) => log.split('\n')).filter((line) => line.startsWith(prefix));
}

async function submit(host, verb, name, body, ...options) {
  await host.writeFile(`/srv/${name}.yaml`, `name: ${name}\n${body}\n`);
  return robonetOk(host, ['workflow', verb, `/srv/${name}.yaml`, ...(verb === 'run' ? ['--detach'] : []), ...options]);
}

async function coordinator(host = lan.host('attic')) {
  const { id } = await submit(host, 'run', 'probe', 'steps: { wait: { sleep: 1h } }');
  const name = await until('there is a coordinator', async () => (await show(host, id)).coordinator ?? false);
  await robonetOk(host, ['workflow', 'cancel', id]);
  return lan.host(name);
}

async function powerOn(...hosts) {
  await Promise.all(hosts.map((host) => host.powerOn()));
  for (const host of hosts) await host.check(['robonet', 'agent', 'start']);
  for (const host of voters())
    await until(`${host.name} sees all voters`, async () => {
      const { mesh, nodes } = await statusOf(host);
      return (
        mesh.leader !== null &&
        nodes.filter(({ voter, self, liveness }) => voter && (self || liveness === 'up')).length === 3
      );
    });
}

test('WFL-02 another node resumes when the coordinator loses power, and no finished step runs again', async () => {
  const lost = await coordinator();
  const [worker, observer] = others(lost.name);
  const { id } = await submit(
    lost,
    'run',
    'resume',
    `steps:
  a: { skill: mark, args: [resume-a], on: ${lost.name} }
  b: { skill: mark, args: [resume-b, gate-b], on: ${worker.name}, after: a }
  c: { skill: mark, args: ["\${{ steps.a.output }}-c"], after: b }`,
  );
  await until('b runs', async () => (await marks('resume-b')).length > 0);
  const cutAt = performance.now();
  await lost.powerCut();
  await worker.writeFile('/srv/marks/gate-b', '');
  await stepIs(observer, id, 'b', 'succeeded');
  record({
    useCase: 'WFL-02',
    what: "from the coordinator's power cut to the next saved result",
    measuredMs: Math.round(performance.now() - cutAt),
    promisedMs: 10_000,
  });
  expect((await finished(observer, id)).state).toBe('succeeded');
  await powerOn(lost);
  expect((await marks('resume')).sort()).toEqual(['resume-a', 'resume-a-c', 'resume-b']);
});

test('WFL-03 retries back off, the fallback or compensation runs, and the report lists each attempt', async () => {
  const attic = lan.host('attic');
  const { id } = await submit(
    attic,
    'run',
    'flaky',
    `steps:
  fetch: { run: "echo no route >&2; exit 7", on: shed, retry: 2, fallback: { skill: mark, args: [flaky-cached] }, compensate: { skill: mark, args: [flaky-undo] } }
  publish: { run: exit 1, after: fetch }`,
  );
  const [first, second, third] = stepsOf(await finished(attic, id)).fetch.attempts;
  expect(second.startedAt - first.endedAt).toBeGreaterThan(990);
  expect(third.startedAt - second.endedAt).toBeGreaterThan(1_990);
  const { stdout } = await attic.run(['robonet', 'workflow', 'show', id]);
  for (const number of [1, 2, 3]) expect(stdout).toContain(`fetch, attempt ${number} on shed: exit code 7: no route\n`);
  expect(stdout).toMatch(
    /attempt 4 \(fallback\) on \w+: succeeded\npublish, attempt 1 on \w+: exit code 1\nundone: fetch\n/,
  );
  expect(await marks('flaky')).toEqual(['flaky-cached', 'flaky-undo']);
});

// Not shown: audio. The approval is given as the sentence that voice control passes on.
test('WFL-04 an approval survives a restart of every node, is given by command or sentence, or takes its default', async () => {
  const [attic, shed] = voters();
  const asking = (name, more = '') =>
    submit(
      attic,
      'run',
      name,
      `steps:\n  ask: { approval: Go ahead?${more} }\n  go: { skill: mark, args: [gate-${name}], after: ask }`,
    );
  const runs = [
    await asking('typed'),
    await asking('spoken'),
    await asking('expired', ', timeout: 8s, default: approve'),
  ];
  await stepIs(attic, runs[1].id, 'ask', 'waiting');
  await submit(
    attic,
    'apply',
    'missed',
    `triggers: [{ at: "${new Date(Date.now() + 4_000).toISOString()}" }]\nsteps: { a: { skill: mark, args: [missed] } }`,
  );
  await Promise.all(voters().map((host) => host.powerCut()));
  await delay(4_000);
  await powerOn(...voters());
  expect((await statusOf(shed)).problems.map(({ text }) => text)).toContain('typed waits for approval: Go ahead?');
  await robonetOk(shed, ['workflow', 'approve', 'typed']);
  const { id: plan } = await robonetOk(shed, ['do', '--plan', 'approve workflow spoken']);
  await robonetOk(shed, ['do', 'approve workflow spoken', '--confirm', plan]);
  const outputs = await Promise.all(runs.map(async ({ id }) => stepsOf(await finished(attic, id)).ask.output));
  expect(outputs.map(({ by }) => by)).toEqual(['shed', 'shed', null]);
  expect((await marks('gate-')).sort()).toEqual(['gate-expired', 'gate-spoken', 'gate-typed']);
});

// Not shown: `catch_up: none`, which needs 15 minutes; the unit tests show it with a moved clock.
test('WFL-05 each trigger fires once while the coordinator changes, and a missed time is made up for', async () => {
  await until(
    'the time that passed during the power cut is made up for',
    async () => (await marks('missed')).length > 0,
  );
  const lost = await coordinator();
  const [host, other] = others(lost.name);
  await robonetOk(host, ['store', 'put', '/etc/hostname', 'clips/before']);
  const at = new Date(Math.ceil((Date.now() + 10_000) / MINUTE) * MINUTE);
  const triggers = `[{ cron: ${at.getUTCMinutes()} * * * *, timezone: UTC }, { node_joined: true }, { file_stored: clips/ }, { alert: node-down }]`;
  const step = `{ skill: mark, on: ${other.name}, args: ["fired-\${{ trigger.kind }}-\${{ trigger.node || trigger.name || join(trigger.nodes) }}"] }`;
  await submit(host, 'apply', 'triggered', `triggers: ${triggers}\nsteps: { a: ${step} }`);
  await delay(at.getTime() - Date.now());
  await lost.powerCut();
  await until(
    'the store takes a file',
    async () => (await host.run(['robonet', 'store', 'put', '/etc/hostname', 'clips/one'])).code === 0,
  );
  await until('a leader serves', async () => ![null, lost.name].includes((await statusOf(host)).mesh.leader));
  await adopt(host, [lan.host('porch')]);
  const fired = async () =>
    (await other.readFile('/srv/marks/log')).split('\n').filter((line) => line.startsWith('fired-'));
  await until('four triggers have fired', async () => (await fired()).length >= 4);
  await powerOn(lost);
  await waitForMembers(host, [...NAMES, 'porch']);

  // A new coordinator sees all these events again.
  const second = await coordinator(host);
  await second.check(['robonet', 'agent', 'stop']);
  await coordinator(others(second.name)[0]);
  await delay(2_000);
  await robonetOk(others(second.name)[0], ['workflow', 'remove', 'triggered']);
  await second.check(['robonet', 'agent', 'start']);
  await powerOn();
  expect((await fired()).sort()).toEqual([
    `fired-alert-${lost.name}`,
    'fired-file_stored-clips/one',
    'fired-node_joined-porch',
    'fired-time-',
  ]);
  expect(await marks('missed')).toEqual(['missed']);
}, 300_000);

test('WFL-06 cancelling stops steps, compensates in reverse and reports what is left', async () => {
  const [attic, shed] = voters();
  const { id } = await submit(
    attic,
    'run',
    'undo',
    `steps:
  one: { run: "true", on: shed, compensate: { skill: mark, args: [undo-one] } }
  two: { run: "true", on: shed, after: one, compensate: { skill: mark, args: [undo-two] } }
  mail: { run: "true", after: two }
  stuck: { run: "true", after: two, compensate: { run: exit 5 } }
  slow: { run: sleep 777, on: shed, after: [mail, stuck] }`,
  );
  const isSleeping = async () => (await shed.processes()).some(({ command }) => command === 'sleep 777');
  await until('the slow step runs', isSleeping);
  const { code, stdout } = await lan.host('cellar').run(['robonet', 'workflow', 'cancel', id]);
  expect([code, await isSleeping(), await marks('undo')]).toEqual([2, false, ['undo-two', 'undo-one']]);
  expect(stdout).toContain(
    'undone: two, one\nnot undone: mail (it has no compensation), stuck (its compensation failed), slow (it did not finish)',
  );
});

test('WFL-07 a run keeps its version, and a retry reuses unchanged results', async () => {
  const attic = lan.host('attic');
  const version = (word) => `steps:
  build: { skill: mark, args: [edit-build, gate-edit], on: attic }
  check: { skill: mark, args: [edit-check], after: build }
  say: { run: echo ${word}, after: check }`;
  await submit(attic, 'apply', 'edit', version('old'));
  const { id } = await robonetOk(attic, ['workflow', 'run', 'edit', '--detach']);
  await stepIs(attic, id, 'build', 'running');
  await submit(attic, 'apply', 'edit', version('new'));
  await attic.writeFile('/srv/marks/gate-edit', '');
  expect(stepsOf(await finished(attic, id)).say.output).toBe('old');
  expect(stepsOf(await robonetOk(attic, ['workflow', 'retry', id, '--from', 'check']))).toMatchObject({
    build: { reused: true },
    say: { output: 'new' },
  });
  expect((await marks('edit')).sort()).toEqual(['edit-build', 'edit-check', 'edit-check']);
  expect(stepsOf(await robonetOk(attic, ['workflow', 'run', 'edit'])).say.output).toBe('new');
});

test('WFL-08 in a split only the branches that need the far side wait, and none runs twice', async () => {
  const far = await coordinator();
  const [near] = others(far.name);
  const { id } = await submit(
    near,
    'run',
    'split',
    `steps:
  far: { skill: mark, args: [split-far, gate-split], on: ${far.name}, retry: 2 }
  near: { skill: mark, args: [split-near, gate-split], on: ${near.name} }
  near-next: { skill: mark, args: [split-near-next], after: near }
  far-next: { skill: mark, args: [split-far-next], after: near, on: ${far.name} }
  join: { skill: mark, args: [split-join], after: [far, near-next, far-next] }`,
  );
  await until('both branches run', async () => (await marks('split')).length === 2);
  await lan.lab.split(
    [far],
    lan.lab.hosts.filter((host) => host !== far),
  );
  for (const host of [far, near]) await host.writeFile('/srv/marks/gate-split', '');
  await stepIs(near, id, 'near-next', 'succeeded');
  for (const step of ['far', 'far-next']) await stepIs(near, id, step, 'waiting');
  const { stdout } = await near.run(['robonet', 'workflow', 'show', id]);
  for (const step of ['far', 'far-next']) expect(stdout).toContain(`\n${step}: ${far.name} is unreachable`);
  await lan.lab.healAll();
  expect((await finished(near, id)).state).toBe('succeeded');
  expect((await marks('split')).sort()).toEqual([
    'split-far',
    'split-far-next',
    'split-join',
    'split-near',
    'split-near-next',
  ]);
});

test('a scheduled action outlives its node, and high-risk steps keep their quorum', async () => {
  const [attic, shed, cellar] = voters();
  await powerOn();
  const sentence = 'every night copy the shed clips to the cellar and tell me if any failed';
  const { id } = await robonetOk(attic, ['do', '--plan', sentence]);
  await robonetOk(attic, ['do', sentence, '--confirm', id]);

  const run = await submit(attic, 'run', 'off', 'steps: { off: { action: shutdown, on: cellar } }');
  const request = await until(
    'the voters are asked',
    async () => stepsOf(await show(attic, run.id)).off.attempts[0]?.request,
  );
  expect(await apiOf(attic).call('request', { request })).toMatchObject({ phase: 'open', needed: 2, given: 1 });
  await robonetOk(attic, ['workflow', 'cancel', run.id]);
  expect((await apiOf(attic).call('request', { request })).phase).toBe('vetoed');

  await attic.powerCut();
  await shed.writeFile('/srv/clips/one.mp4', 'one');
  await until(
    'attic is down',
    async () => (await statusOf(shed)).nodes.find(({ name }) => name === 'attic').liveness === 'down',
  );
  const { last } = (await robonet(shed, ['schedule', 'run', id], { timeoutMs: 120_000 })).document;
  expect(last.state, last.text).toBe('well');
  expect(await cellar.readFile('/srv/clips/one.mp4')).toBe('one');
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
