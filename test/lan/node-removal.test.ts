/**
 * PHYS-10: the owner retires a node. Nothing new begins there, what runs comes to its end, the mesh takes over its vote, and "safe to unplug" appears only when that is
 * true. Unplugged before that, exactly the tasks that were put at risk are listed, on every node. A replacement takes over name and role, with a new identity and
 * trust 0.
 */
import { expect, test } from 'vitest';
import type { DrainView } from '#agent/features/work/tasks/contract.ts';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { record } from '#test/lan/lab/report.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { eventsOf, robonet, robonetOk, robonetRefused, statusOf } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { adopt, fingerprintOf, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const MEMBERS = ['laptop', 'pi', 'shed'] as const;
const programs = (): { readonly robonet: string } => ({ robonet: robonetProgram() });

const lan = useLan(
  () => [
    ...MEMBERS.map((name) => ({ name, programs: programs() })),
    { name: 'spare', programs: programs(), off: true },
  ],
  async () => {
    const [laptop, ...others] = MEMBERS.map((name) => lan.host(name));
    await found(laptop!);
    await adopt(laptop!, others);
    await waitForMembers(laptop!, MEMBERS, lan.evidence);
    for (const { name } of others) await robonetOk(laptop!, ['voters', 'add', name]);
    await votersAre(MEMBERS);
  },
);

async function votersAre(names: readonly string[]): Promise<void> {
  await waitFor(`${names.join(', ')} vote`, { withinMs: 90_000, evidence: lan.evidence }, async () => {
    for (const name of ['laptop', 'shed']) {
      const { nodes } = await statusOf(lan.host(name));
      const voters = nodes.flatMap((node) => (node.voter ? [node.name] : []));
      if (voters.sort().join(' ') !== [...names].sort().join(' ')) throw new Error(`${name} sees ${voters.join(' ')}`);
    }
    return true;
  });
}

/** Something that runs on the pi until the file is there; its number, once it runs: what is only on its way there is refused by a node that is being taken out of service. */
async function begin(asker: Host, file: string): Promise<string> {
  const script = `echo begun; until [ -e ${file} ]; do sleep 0.1; done; echo ended`;
  const task = (
    await asker.check(['robonet', 'run', '--on', 'pi', '--no-input', '--detach', '--', 'sh', '-c', script])
  ).trim();
  await waitFor('it runs there', { withinMs: 30_000, everyMs: 50, evidence: lan.evidence }, async () => {
    const { tasks } = await robonetOk<{ readonly tasks: readonly TaskView[] }>(asker, ['tasks']);
    return tasks.some(({ id, state, node }) => id === task && state === 'running' && node?.name === 'pi');
  });
  return task;
}

async function stageSeenBy(observer: Host, stage: DrainView['stage']): Promise<DrainView> {
  const { value } = await waitFor(
    `${observer.name} sees the pi at ${stage}`,
    { withinMs: 40_000, everyMs: 200, evidence: lan.evidence },
    async () => {
      const { document } = await robonet<DrainView>(observer, ['node', 'drain', 'pi', '--no-wait']);
      if (document.stage !== stage || document.account === null) throw new Error(JSON.stringify(document));
      return document;
    },
  );
  return value;
}

// Not shown: stored objects: that their copies move during a drain, and that those at risk are listed.
test('PHYS-10 unplugged too early: every node lists exactly the tasks that were put at risk', async () => {
  const [laptop, pi, shed] = MEMBERS.map((name) => lan.host(name));
  // A result that another node has is not at risk.
  await robonetOk(shed!, ['run', '--on', 'pi', '--', 'true']);
  const task = await begin(laptop!, '/srv/never');
  await robonetOk(laptop!, ['node', 'drain', 'pi', '--no-wait']);
  for (const observer of [laptop!, shed!])
    expect((await stageSeenBy(observer, 'tasks')).account?.running.map(({ id }) => id)).toEqual([task]);
  expect((await robonetRefused(shed!, ['run', '--on', 'pi', '--', 'true'])).message).toContain('is out of service');
  await pi!.powerCut();
  for (const observer of [laptop!, shed!]) {
    const { account } = await stageSeenBy(observer, 'cut-short');
    expect(account?.running).toMatchObject([{ id: task, by: 'laptop' }]);
    expect(account).toMatchObject({ results: [], more: 0, vote: 'held' });
    expect((await statusOf(observer)).problems.map(({ code }) => code)).toContain('UNPLUGGED_EARLY');
    expect((await eventsOf(observer)).find(({ code }) => code === 'UNPLUGGED_EARLY')?.text).toContain(task);
  }
});

test('PHYS-10 tasks come to their end, the vote goes, and only then it is safe to unplug', async () => {
  const [laptop, pi, shed] = MEMBERS.map((name) => lan.host(name));
  await pi!.powerOn();
  await pi!.check(['robonet', 'agent', 'start']);
  await waitForMembers(laptop!, MEMBERS, lan.evidence);
  // It remembers that it was being taken out of service.
  await robonetOk(pi!, ['node', 'drain', 'pi', '--undo']);
  await waitFor('the pi works again', { withinMs: 20_000, evidence: lan.evidence }, async () =>
    robonetOk(shed!, ['run', '--on', 'pi', '--', 'true']),
  );
  const task = await begin(laptop!, '/srv/go');
  const draining = await laptop!.start(['robonet', 'node', 'drain', 'pi']);
  await stageSeenBy(shed!, 'tasks');
  expect((await statusOf(shed!)).problems.find(({ code }) => code === 'DRAINING')?.text).toContain(
    'do not unplug it yet',
  );
  const releasedAt = performance.now();
  await pi!.writeFile('/srv/go', '');
  const { code, stdout, stderr } = await draining.ended;
  expect([code, stdout], stderr).toEqual([0, 'pi is safe to unplug.\n']);
  expect(stderr).toContain(`task ${task} is running`);
  record({
    useCase: 'PHYS-10',
    what: 'from the end of its last task to "safe to unplug", its vote handed on',
    measuredMs: Math.round(performance.now() - releasedAt),
    promisedMs: null,
  });
  await votersAre(['laptop', 'shed']);
  await pi!.powerCut();
  await robonetOk(laptop!, ['invite']);
  const result = await robonetOk<{ readonly state: string; readonly stdout: string }>(shed!, ['task', task]);
  expect(result).toMatchObject({ state: 'done', stdout: 'begun\nended\n' });
  expect((await eventsOf(shed!)).filter(({ code: event }) => event === 'UNPLUGGED_EARLY')).toHaveLength(1);
});

test('PHYS-10 a replacement takes over name and role, with a new identity and trust 0', async () => {
  const laptop = lan.host('laptop');
  const spare = lan.host('spare');
  const shed = lan.host('shed');
  const former = (await statusOf(shed)).nodes.find(({ name }) => name === 'pi')!;
  await spare.powerOn();
  await spare.writeFile('/etc/robonet/config.yaml', 'name: pi\n');
  await robonetOk(spare, ['join']);
  const fingerprint = await fingerprintOf(spare);
  await waitFor('the replacement waits', { withinMs: 20_000, evidence: lan.evidence }, async () => {
    const { requests } = await statusOf(laptop);
    if (!requests.some((request) => request.fingerprint === fingerprint)) throw new Error(JSON.stringify(requests));
    return true;
  });
  await robonetOk(laptop, ['approve', fingerprint, '--replaces', 'pi']);
  await waitForMembers(shed, MEMBERS, lan.evidence);
  const { nodes, closed } = await statusOf(shed);
  const pi = nodes.find(({ name }) => name === 'pi');
  expect(pi).toMatchObject({ fingerprint, role: former.role, voter: false, trust: { level: 0 } });
  expect(pi?.aid).not.toBe(former.aid);
  expect(closed).toMatchObject([{ aid: former.aid, successor: { aid: pi?.aid } }]);
});
