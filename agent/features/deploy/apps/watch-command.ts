/** `robonet app up --watch`: deploys after each saved change, and prints the app's log in between. */
import { relative } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { type LocalReading, optionsOf, readWithDeployed } from '#agent/features/deploy/services/public/compose/load.ts';
import {
  changedFiles,
  type FileStamps,
  stampFiles,
  type WatchedPath,
  watchedPaths,
} from '#agent/features/deploy/services/public/compose/watched-files.ts';
import { printableOutput } from '#agent/features/deploy/services/public/log-lines.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { nativePath } from '#core/node/portable-path.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { up } from './deploy-command.ts';

/**
 * The minimum time between scans for changed files. Unlike file watchers, polling works on network shares and in WSL,
 * and needs no watch for each folder.
 */
const POLL_MS = 300;
/**
 * The pause after a scan, as a multiple of the scan's duration, so that watching a large project takes at most a tenth
 * of a core.
 */
const PAUSE_PER_SCAN = 10;
/** The longest time for which a file that keeps changing, such as a log, delays the deployment of other files. */
const SETTLING_MS_MAX = 2 * SECOND;
const FIRST_LOG_LINES = 20;
const RECONNECT_MS = 2 * SECOND;

/**
 * Deploys the app, and again after each change of its files. Ends only with Ctrl-C, or if the first deployment is
 * refused. The app keeps running.
 */
export async function watch(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const read = (): Promise<LocalReading> => readWithDeployed(client, optionsOf(invocation, context), context);
  const confirmed = new Set<string>();
  const first = await read();
  let watched = watchedPaths(first);
  // The file stamps are taken before each deployment, so that a change during a deployment triggers another.
  let stamps = stampFiles(watched);
  const session = { initial: stamps, built: new Map<string, Set<string>>() };
  const deploy = (): Promise<unknown> => up(invocation, context, { confirmed, session });
  await deploy().catch((error: unknown) => {
    const isAppFailing = isFault(error) && error.code === ERROR_CODE.serviceUnhealthy;
    if (!isAppFailing) throw error;
    output.complain(printable(messageOf(error)));
  });

  const followChanges = async (): Promise<never> => {
    for (;;) {
      output.note('Watching for changes. Ctrl-C ends this, and leaves the app running.');
      const changed = await nextChange(watched, stamps, signal);
      output.note(printable(describeChange(changed)));
      stamps = stampFiles(watched);
      try {
        const reading = await read();
        watched = [...watchedPaths(reading), ...(reading.app === undefined ? watched : [])];
        stamps = stampFiles(watched);
        await deploy();
      } catch (error) {
        if (signal.aborted || !isFault(error)) throw error;
        output.complain(printable(messageOf(error)));
      }
    }
  };
  const end = new AbortController();
  const logContext = { ...context, signal: AbortSignal.any([signal, end.signal]) };
  return Promise.race([followChanges(), followLog(client, first.app?.name ?? '', logContext)]).finally(() =>
    end.abort(),
  );
}

/** Waits until some files have changed and then stayed the same for one round, as after an editor's "save all". */
async function nextChange(
  watched: readonly WatchedPath[],
  deployed: FileStamps,
  signal: AbortSignal,
): Promise<readonly string[]> {
  let last = deployed;
  let savedAt: number | undefined;
  for (;;) {
    const beganAt = systemClock.mono();
    const now = stampFiles(watched);
    const changed = changedFiles(deployed, now);
    const changing = new Set(changedFiles(last, now));
    const saved = changed.filter((path) => !changing.has(path));
    savedAt = saved.length > 0 ? (savedAt ?? beganAt) : undefined;
    if (savedAt !== undefined && (changing.size === 0 || beganAt - savedAt > SETTLING_MS_MAX)) return saved;
    last = now;
    await systemClock.sleep(Math.max(POLL_MS, PAUSE_PER_SCAN * (systemClock.mono() - beganAt)), { signal });
  }
}

function describeChange([first = '', ...others]: readonly string[]): string {
  const name = relative(process.cwd(), nativePath(first));
  return others.length === 0 ? `${name} has changed.` : `${name} and ${String(others.length)} more have changed.`;
}

/** Prints the app's log continuously, and reconnects after a lost connection without repeating lines. */
async function followLog(client: AgentClient, name: string, { output, signal }: VerbContext): Promise<never> {
  const lastByNode = new Map<string, number>();
  let lastFailure = '';
  for (;;) {
    const printedUntil = new Map(lastByNode);
    try {
      const query = { name, lines: FIRST_LOG_LINES, follow: true };
      for await (const line of client.stream('services.logs', query, { signal })) {
        const { at, node, container = name, text, isError } = line;
        if (at <= (printedUntil.get(node) ?? 0)) continue;
        output.document('app-log', line);
        if (isError) output.complain(printable(`no log from ${node}: ${text}`));
        else output.line(printable(`${formatTimestamp(at)} ${node} ${container} | `) + printableOutput(text));
        if (!isError) lastByNode.set(node, at);
        await output.drained(signal);
      }
    } catch (error) {
      if (signal.aborted || !isFault(error)) throw error;
      if (error.message !== lastFailure) output.complain(printable(`no log: ${error.message}`));
      lastFailure = error.message;
    }
    await systemClock.sleep(RECONNECT_MS, { signal });
  }
}
