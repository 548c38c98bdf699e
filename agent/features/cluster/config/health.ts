/** Decides whether this node is reachable and healthy with settings that are on trial. */
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { readInterfaceFacts } from '#provisioner/network/interface-facts.ts';
import { judgeInterfaces } from '#provisioner/network/interfaces.ts';
import { CONFIG_LIMITS as LIMITS } from './public/limits.ts';
import type { Change } from './public/records.ts';

const RETRY_MS = 1_000;
const PEERS_PER_ATTEMPT = 3;

/**
 * Returns the texts of this node's warnings and critical problems, by code. Problems about the configuration are left
 * out.
 */
export function currentProblems({ problems }: Platform): ReadonlyMap<string, string> {
  return new Map(
    problems().flatMap(({ code, severity, text }) =>
      severity === 'notice' || code.startsWith('CONFIG_') ? [] : [[code, text]],
    ),
  );
}

/**
 * Checks the settings on trial. Returns why they must be reverted, or null if they work. The problems in `known`
 * predate the trial and are ignored.
 */
export async function findFailure(
  platform: Platform,
  rollout: Change['rollout'],
  known: ReadonlyMap<string, string>,
  signal: AbortSignal,
): Promise<string | null> {
  const { interfaces, port } = platform.settings;
  if (interfaces.length > 0 && !judgeInterfaces(readInterfaceFacts(), interfaces).some(({ used }) => used))
    return `no usable network interface among ${interfaces.join(', ')}`;
  if (!(await isReachable(platform, signal)))
    return `no member could connect to port ${port} within ${formatDuration(LIMITS.contactMsMax)}`;
  await systemClock.sleep(rollout?.soakMs ?? 0, { signal });
  const problem = [...currentProblems(platform)].find(([code]) => !known.has(code));
  if (problem !== undefined) return problem[1];
  return rollout?.check === undefined ? null : runCheck(platform, rollout.check, signal);
}

/**
 * Whether another node can open a new connection to this node. Open links survive a change of port, so they prove
 * nothing. A remote device always passes, because no node dials it.
 */
async function isReachable({ members, rpc, node }: Platform, signal: AbortSignal): Promise<boolean> {
  if (isRemote(members.self()) || members.list().every((member) => member.self || isRemote(member))) return true;
  for (
    const deadline = systemClock.mono() + LIMITS.contactMsMax;
    systemClock.mono() < deadline;
    await systemClock.sleep(RETRY_MS, { signal })
  ) {
    const peers = members
      .online()
      .filter((member) => member.link === 'open' && member.via === undefined && !isRemote(member));
    const answers = await Promise.allSettled(
      peers
        .slice(0, PEERS_PER_ATTEMPT)
        .map(async ({ aid }) =>
          rpc.call(aid, 'config.dial-back', { port: node.port }, { signal, timeoutMs: LIMITS.answerMsMax }),
        ),
    );
    if (answers.some((answer) => answer.status === 'fulfilled' && answer.value)) return true;
  }
  return false;
}

async function runCheck({ api, members }: Platform, check: string, signal: AbortSignal): Promise<string | null> {
  const order = {
    command: ['sh', '-c', check],
    environment: {},
    timeoutMs: LIMITS.checkMsMax,
    memoryBytes: null,
    input: false,
  };
  const { tasks, refused } = await api.call(
    'run-all',
    { ...order, needs: '', on: [members.self().aid], among: null },
    { signal },
  );
  let [task] = tasks;
  if (task === undefined) return `the check did not start: ${refused[0]?.why ?? 'this node runs no tasks'}`;
  for await (const update of api.stream('tasks.output', { task: task.id, live: false }, { signal })) task = update.task;
  return task.exitCode === 0
    ? null
    : `the check failed (${task.reason ?? (task.exitCode === null ? 'killed by a signal' : `exit code ${task.exitCode}`)}, task ${task.id})`;
}
