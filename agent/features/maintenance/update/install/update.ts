/** Installs a release from outside the agent, so that the waiting process survives the restart. */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import { answering } from '#agent/api/answering.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import { isServiceRunning, restartService } from '#agent/service/service.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { appendToFile } from '#core/node/disk.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { gateScript, TRIAL_NAME } from '#provisioner/plan/gate.ts';
import { TURN_MS_MAX, UPDATE_MS_MAX } from '../public/limits.ts';
import { placeRelease } from './place.ts';
import { meshVersionOf, type Release } from './release.ts';
import type { Expected } from './trial-file.ts';

const run = promisify(execFile);
const LOOK_MS = 200;

export interface Installing {
  readonly executable: string;
  readonly from?: Release;
  readonly to: Release;
  readonly client: AgentClient;
  readonly signal: AbortSignal;
  readonly note: (text: string) => void;
}

/** Installs the staged release. Returns once it passes its trial, and throws after a rollback. */
export async function installRelease({
  executable,
  from = buildIdentity,
  to,
  client,
  signal,
  note,
}: Installing): Promise<void> {
  const trial = join(STATE_DIRECTORY, TRIAL_NAME);
  if (existsSync(trial))
    throw new Fault(ERROR_CODE.cannotSelfUpdate, 'the previous update is still being checked', {
      next: inTerminal('Wait two minutes, then check `robonet events`.'),
      retry: 'later',
    });
  const before = await statusOf(client, signal);
  if (before !== undefined && !(await isServiceRunning()))
    throw new Fault(ERROR_CODE.cannotSelfUpdate, 'the agent was started manually, so nothing would start the new one', {
      next: inTerminal('Stop it and run `robonet agent install` first.'),
    });
  if (before !== undefined) await ownTurn(client, before, signal, note);
  placeRelease({ executable, stateDirectory: STATE_DIRECTORY, from, to, expected: expectedOf(before) });
  // The new executable writes its own service unit. The trial decides success, not this command's exit code.
  const failure = await run(executable, ['agent', 'install', '--json'], { cwd: '/' }).then(
    () => undefined,
    (error: unknown) => error,
  );
  const deadline = systemClock.mono() + UPDATE_MS_MAX;
  while (existsSync(trial) && systemClock.mono() < deadline) await systemClock.sleep(LOOK_MS, { signal });
  if (existsSync(trial)) {
    appendToFile(trial, utf8('bad: it did not become ready in time\n'));
    spawnSync('/bin/sh', ['-c', gateScript(executable)], { stdio: 'ignore' });
    await restartService();
  }
  const now = await answering(client, signal);
  if (now.agent.build === to.build) return;
  const told = (await client.call('events', { limit: 50 }, { signal })).find(({ code }) => code === 'UPDATE_RETURNED');
  throw new Fault(ERROR_CODE.releaseRolledBack, told?.text ?? `release ${to.version} (${to.build}) did not run`, {
    cause: failure,
  });
}

/** Refuses an executable that could not read the log of the running agent's mesh. */
export async function refuseIncompatible(executable: string, client: AgentClient, signal: AbortSignal): Promise<void> {
  const needed = (await statusOf(client, signal))?.mesh?.version ?? 1;
  const supported = await meshVersionOf(executable);
  if (supported < needed)
    throw new Fault(
      ERROR_CODE.cannotSelfUpdate,
      `that release supports mesh version ${supported}, and this mesh is at version ${needed}`,
      {
        next: 'Keep this release or install a newer one. A finalized upgrade cannot be rolled back.',
      },
    );
}

/**
 * Waits, on a voter, until the other voters are online or `TURN_MS_MAX` has passed, so that voters that are updated at
 * once restart one at a time.
 */
async function ownTurn(
  client: AgentClient,
  before: StatusAnswer,
  signal: AbortSignal,
  note: (text: string) => void,
): Promise<void> {
  const awayFrom = ({ nodes }: StatusAnswer): readonly string[] =>
    nodes.some(({ self, voter }) => self && voter)
      ? nodes.filter(({ self, voter, liveness }) => voter && !self && liveness !== 'up').map(({ name }) => name)
      : [];
  const deadline = systemClock.mono() + TURN_MS_MAX;
  let away = awayFrom(before);
  if (away.length > 0) note(`waiting for the other voters to come online: ${away.join(', ')}`);
  while (away.length > 0 && systemClock.mono() < deadline) {
    await systemClock.sleep(LOOK_MS, { signal });
    away = awayFrom(await client.call('status', {}, { signal }));
  }
}

/** The status of the running agent; undefined if none runs. */
async function statusOf(client: AgentClient, signal: AbortSignal): Promise<StatusAnswer | undefined> {
  try {
    return await client.call('status', {}, { signal });
  } catch (error) {
    if (isFault(error, ERROR_CODE.agentNotRunning)) return undefined;
    throw error;
  }
}

/** Returns the state that the new agent must regain in its trial, from the present agent's status. */
export function expectedOf(status: Pick<StatusView, 'state' | 'nodes'> | undefined): Expected {
  if (status?.state !== 'member') return 'nothing';
  return status.nodes.some(({ self, liveness }) => !self && liveness === 'up') ? 'peers' : 'membership';
}
