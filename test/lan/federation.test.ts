/**
 * MESH-10: two sites, each one logical node to the other. The site in the valley has three machines; the hill can reach one of
 * them only, which is its door and not its gateway. What the hill sees and what passes on its cable is one mesh with the sum of
 * what its machines have; a machine that fails inside does not show; with the line cut both go on, and what was asked
 * meanwhile is done once. Then the valley has three voters, and its gateway is deposed.
 */
import { expect, test } from 'vitest';
import type { AskedAnswer, FederationAnswer } from '#agent/features/work/federation/contract.ts';
import { BORDER_LIMITS } from '#mesh/border/limits.ts';
import { Capture } from '#test/lan/lab/capture.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { tcpDirections } from '#test/lan/lab/pcap.ts';
import { record } from '#test/lan/lab/report.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { eventsOf, nodesOf, parseDocument, robonetOk, robonetRefused, statusOf } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { adopt, agentPid, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const VALLEY = ['southgate', 'doorstep', 'woodshed'] as const;
const BORDER_PORT = 7_412;

const lan = useLan(
  () => ['hilltop', ...VALLEY].map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    const [hilltop, southgate, doorstep, woodshed] = ['hilltop', ...VALLEY].map((name) => lan.host(name));
    await lan.lab.cut(hilltop!, southgate!);
    await lan.lab.cut(hilltop!, woodshed!);
    await found(hilltop!, { name: 'hill', admission: 'token' });
    await found(southgate!, { name: 'valley', admission: 'token' });
    await adopt(southgate!, [doorstep!, woodshed!]);
    await waitForMembers(southgate!, VALLEY, lan.evidence);
  },
);

const federationOf = (host: Host): Promise<FederationAnswer> => robonetOk<FederationAnswer>(host, ['federation']);

/** Words that only a shell over there can have worked out. */
const TASK = ['sh', '-c', 'echo $((6 * 7)) $(id -u)'];

/** The hill has the valley run a command. */
async function ask(): Promise<AskedAnswer> {
  const words = ['robonet', 'federation', 'run', 'valley', 'command', '--detach', '--json', '--', ...TASK];
  return parseDocument<{ readonly request: AskedAnswer }>(await lan.host('hilltop').run(words)).request;
}

async function answered({ id }: AskedAnswer, withinMs: number): Promise<number> {
  const { elapsedMs } = await waitFor('the valley has answered', { withinMs, evidence: lan.evidence }, async () => {
    const { request } = await robonetOk<{ readonly request: AskedAnswer }>(lan.host('hilltop'), [
      'federation',
      'result',
      id,
    ]);
    if (request.state !== 'done') throw new Error(JSON.stringify([request, await federationOf(lan.host('hilltop'))]));
    expect([request.result, request.command?.exitCode]).toEqual([expect.stringMatching(/^42 [1-9]\d*\n$/), 0]);
    return true;
  });
  return elapsedMs;
}

test('MESH-10 sites federate: each is one peer with summed capability, and does what the other may ask for', async () => {
  const [hilltop, southgate, doorstep] = ['hilltop', 'southgate', 'doorstep'].map((name) => lan.host(name));
  const capture = await Capture.start(hilltop!, `tcp port ${BORDER_PORT}`);
  const { card } = await robonetOk<{ readonly card: string }>(southgate!, [
    'federation',
    'card',
    '--door',
    doorstep!.address,
  ]);
  await robonetOk(hilltop!, ['federation', 'add', card, '--allow', 'capability']);
  const { value: applicant } = await waitFor(
    'the hill has asked',
    { withinMs: 15_000, evidence: lan.evidence },
    async () => (await federationOf(southgate!)).applicants[0],
  );
  expect(applicant).toMatchObject({ name: 'hill', fingerprint: (await federationOf(hilltop!)).self?.fingerprint });
  await robonetOk(southgate!, ['federation', 'add', applicant.fingerprint, '--allow', 'capability,command']);
  const { value: valley } = await waitFor(
    'the hill sees the valley',
    { withinMs: 40_000, evidence: lan.evidence },
    async () => {
      const { sites } = await federationOf(hilltop!);
      if (sites[0]?.live?.capability == null) throw new Error(JSON.stringify(sites));
      return sites[0];
    },
  );
  const machines = await nodesOf(southgate!);
  expect(valley.live?.capability?.cores).toBe(
    machines.reduce((sum, { capabilities }) => sum + (capabilities?.cpu.cores ?? 0), 0),
  );
  record({
    useCase: 'MESH-10',
    what: 'a command that another site runs, there and back',
    measuredMs: Math.round(await answered(await ask(), 10_000)),
    promisedMs: null,
  });
  expect((await robonetRefused(southgate!, ['federation', 'run', 'hill', 'drill'])).message).toContain(
    'does not allow the job "drill"',
  );
  const seen = JSON.stringify([{ ...(await federationOf(hilltop!)), gateway: null }, await eventsOf(hilltop!)]);
  const inside = [
    ...VALLEY,
    ...machines.map(({ aid }) => aid),
    lan.host('southgate').address,
    lan.host('woodshed').address,
  ];
  for (const word of inside) expect(seen).not.toContain(word);
  const directions = tcpDirections(await capture.stop());
  const ends = new Set(directions.flatMap(({ from, to }) => [from, to]).map((end) => end.split(':')[0]));
  expect(ends).toEqual(new Set([hilltop!.address, doorstep!.address]));
  expect(directions.length).toBeGreaterThan(1);
  for (const { bytes } of directions)
    for (const word of [...inside, 'valley', 'hill', '6 * 7']) expect(bytes.includes(word)).toBe(false);
});

test('MESH-10 a node that fails inside is invisible; with the line cut both run on, and what waits is delivered once', async () => {
  const [hilltop, southgate, doorstep, woodshed] = ['hilltop', ...VALLEY].map((name) => lan.host(name));
  const before = (await federationOf(hilltop!)).sites[0]?.live?.capability;
  await woodshed!.powerCut();
  await answered(await ask(), 15_000);
  expect((await federationOf(hilltop!)).sites[0]?.live?.capability).toEqual(before);
  expect((await eventsOf(hilltop!)).filter(({ code }) => code === 'SITE_DOWN')).toEqual([]);
  const cut = await lan.lab.cut(hilltop!, doorstep!);
  const waiting = [await ask(), await ask(), await ask()];
  await robonetOk(southgate!, ['invite']);
  expect((await federationOf(hilltop!)).sites[0]?.waiting).toBeGreaterThanOrEqual(waiting.length);
  expect(await cut.count()).toBeGreaterThan(0);
  await cut.heal();
  for (const request of waiting) await answered(request, 60_000);
  const begun = (await Promise.all([southgate!, doorstep!].map((host) => eventsOf(host))))
    .flat()
    .filter(({ code }) => code === 'TASK_STARTED');
  expect(begun).toHaveLength(2 + waiting.length);
});

test('MESH-10, F-4, F-12 the gateway stands still and is deposed: the next one is the same peer, and awake the former one does nothing again', async () => {
  const [hilltop, southgate, doorstep, woodshed] = ['hilltop', ...VALLEY].map((name) => lan.host(name));
  const valley = [southgate!, doorstep!, woodshed!];
  const waiting = { withinMs: 70_000, evidence: lan.evidence };
  await woodshed!.powerOn();
  await woodshed!.check(['robonet', 'agent', 'start']);
  for (const host of [woodshed!, southgate!]) await waitForMembers(host, VALLEY, lan.evidence);
  await robonetOk(southgate!, ['voters', 'add', 'woodshed']);
  await robonetOk(southgate!, ['voters', 'add', 'doorstep', '--witness']);
  const { value: gateway } = await waitFor('three voters speak for the valley', waiting, async () => {
    for (const host of valley) expect((await federationOf(host)).self).toMatchObject({ seats: 3 });
    const leader = (await statusOf(doorstep!)).mesh?.leader;
    return [southgate!, woodshed!].find(({ name }) => name === leader);
  });
  const begun = async (): Promise<number> =>
    (await Promise.all(valley.map((host) => eventsOf(host, 500)))).flat().filter(({ code }) => code === 'TASK_STARTED')
      .length;
  const before = await federationOf(hilltop!);
  const begunBefore = await begun();
  const pid = await agentPid(gateway);
  process.kill(pid!, 'SIGSTOP');
  // The letter goes to the one that stands still, which finds it when it wakes up.
  const tookMs = await answered(await ask(), BORDER_LIMITS.silentMsMax - BORDER_LIMITS.pingMs).finally(() =>
    process.kill(pid!, 'SIGCONT'),
  );
  record({
    useCase: 'MESH-10',
    what: 'from the freezing of the gateway to an answer of the next one',
    measuredMs: Math.round(tookMs),
    promisedMs: null,
  });
  await waitFor(
    'the former gateway follows',
    waiting,
    async () => ![null, gateway.name].includes((await statusOf(gateway)).mesh!.leader),
  );
  await answered(await ask(), 60_000);
  expect(await begun()).toBe(begunBefore + 2);
  const { sites } = await federationOf(hilltop!);
  const events = await eventsOf(hilltop!);
  expect(sites.map(({ aid }) => aid)).toEqual(before.sites.map(({ aid }) => aid));
  expect(events.filter(({ code }) => code === 'SITE_BROKE' || code === 'SITE_DIFFERS')).toEqual([]);
  for (const name of VALLEY) expect(JSON.stringify([sites, events])).not.toContain(name);
});
