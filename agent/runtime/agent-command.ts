/** `robonet agent`: the node itself, in the foreground, until a signal. */
import { isAbsolute, resolve } from 'node:path';
import { forgetEnd, rememberEnd } from '#agent/api/last-end.ts';
import { seedReport } from '#agent/platform/host/seed-report.ts';
import { loadConfig } from '#agent/platform/config/load-config.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { RUN_DIRECTORY, STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import { createNotifier } from '#agent/service/notify.ts';
import { shareSocket } from '#agent/service/socket-group.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { logLevels } from '#core/log/log.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { createLog } from '#core/node/log-sink.ts';
import { HeapCare } from './heap-care.ts';
import { startAgent } from './runtime.ts';

/** Runs until the signal. A fatal fault is recorded for `status` and `doctor`. */
export async function runAgent(
  features: readonly Feature[],
  invocation: Invocation,
  context: VerbContext,
): Promise<ExitCode> {
  const runDirectory = absolute(invocation.text('runDir')) ?? RUN_DIRECTORY;
  try {
    const code = await runUntilStopped(features, invocation, context, runDirectory);
    forgetEnd(runDirectory);
    return code;
  } catch (error) {
    rememberEnd(runDirectory, error, systemClock.wall());
    if (seedReport(runDirectory) !== null) await tell(error, runDirectory, invocation, context);
    throw error;
  }
}

async function tell(
  error: unknown,
  runDirectory: string,
  invocation: Invocation,
  { env, signal }: VerbContext,
): Promise<void> {
  const { showStartFailure } = await import('#agent/features/cluster/onboarding/start-failure.ts');
  const log = createLog({ threshold: 'notice', env, isTerminal: process.stderr.isTTY });
  await showStartFailure({ error, runDirectory, facts: absolute(invocation.text('facts')) ?? null, log, signal });
}

async function runUntilStopped(
  features: readonly Feature[],
  invocation: Invocation,
  { env, signal }: VerbContext,
  runDirectory: string,
): Promise<ExitCode> {
  const settings = await loadConfig(absolute(invocation.text('config')), {
    port: invocation.number('port'),
    facts: absolute(invocation.text('facts')),
    name: invocation.text('name'),
    log_level: logLevels.find((level) => level === invocation.text('logLevel')),
  });
  const sink = { env, isTerminal: process.stderr.isTTY };
  const log = createLog({ ...sink, threshold: settings.log_level });
  const stopped = new AbortController();
  let fatal: unknown;
  const notifier = createNotifier(env, log);
  const agent = await startAgent({
    settings,
    stateDirectory: absolute(invocation.text('stateDir')) ?? STATE_DIRECTORY,
    runDirectory,
    features,
    // The agent filters by its current log_level.
    log: createLog({ ...sink, threshold: 'debug' }),
    fatal: (error) => {
      fatal ??= error;
      stopped.abort();
    },
  });
  // Under systemd the unit does this, because the agent has no right to.
  if (runDirectory === RUN_DIRECTORY && env['NOTIFY_SOCKET'] === undefined) shareSocket();
  forgetEnd(runDirectory);
  const { self, mesh } = agent.node.ownStatus();
  log('notice', `agent ${buildIdentity.version} is running`, {
    name: self.name,
    fingerprint: self.fingerprint,
    mesh: mesh?.name ?? null,
    port: agent.node.port,
    socket: agent.socketPath,
  });
  notifier.ready(mesh === null ? 'belongs to no mesh' : `member of ${mesh.name}`);
  const heapCare = new HeapCare();
  await aborted(AbortSignal.any([signal, stopped.signal]));
  heapCare.stop();
  log('notice', 'the agent is stopping');
  notifier.stopping();
  try {
    await agent.stop();
  } catch (error) {
    // Report the first fault; a failed disk raises more during shutdown.
    if (fatal === undefined) throw error;
    log('warning', `shutdown was incomplete: ${messageOf(error)}`);
  }
  if (fatal !== undefined) throw fatal;
  return EXIT.ok;
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else
      signal.addEventListener(
        'abort',
        () => {
          resolve();
        },
        { once: true },
      );
  });
}

function absolute(path: string | undefined): string | undefined {
  return path === undefined || isAbsolute(path) ? path : resolve(path);
}
