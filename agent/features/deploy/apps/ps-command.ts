/** `robonet app ps` and `stats`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { notesOf } from './app-command.ts';
import { type Container, containerRows, statusText } from './container-rows.ts';
import { appNameOf, findContainers, listApps } from './find-app.ts';

/** The nodes measure at this interval. */
const REFRESH_MS = 5 * SECOND;
const CLEAR_SCREEN = '\x1b[H\x1b[2J';

interface Listing {
  readonly apps: readonly ServiceView[];
  readonly containers: readonly Container[];
}

/** Lists the containers that the arguments name. Without arguments and outside a project, those of all apps. */
async function listingOf(client: AgentClient, invocation: Invocation, context: VerbContext): Promise<Listing> {
  const isForAll = invocation.arguments.length === 0 && (await appNameOf(undefined, context)) === '';
  const named = isForAll ? undefined : await findContainers(client, invocation, context);
  const apps = named === undefined ? await listApps(client, context) : [named.app];
  const all = apps.flatMap(containerRows).map(({ container }) => container);
  return { apps, containers: all.filter(({ name }) => named?.containers?.includes(name) ?? true) };
}

function printTable(
  { apps, containers }: Listing,
  { output }: VerbContext,
  columns: readonly string[],
  cellsOf: (container: Container) => readonly string[],
): void {
  const rows = containers.map((each) => [each.app, each.name, each.node ?? '-', ...cellsOf(each)].map(printable));
  if (apps.length === 0) output.note('No apps. Run `robonet app up` in a folder with a Compose file.');
  else output.table(['APP', 'CONTAINER', 'NODE', ...columns], rows);
}

export async function showContainers(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const listing = await listingOf(clientFor(invocation), invocation, context);
  context.output.document('app-containers', { containers: listing.containers });
  printTable(listing, context, ['STATUS', 'RESTARTS', 'IMAGE', 'PORTS'], (container) => [
    statusText(container),
    String(container.restarts ?? '-'),
    container.image,
    container.ports.join(', ') || '-',
  ]);
  const schedules = listing.apps.flatMap(scheduleRows);
  if (schedules.length > 0) {
    context.output.line('');
    context.output.table(['APP', 'SCHEDULE', 'NODE', 'NEXT', 'LAST RUN'], schedules);
  }
  context.output.line(...listing.apps.flatMap(notesOf));
}

function scheduleRows({ name: app, replicas }: ServiceView): string[][] {
  return replicas.flatMap(({ node, schedules = [] }) =>
    schedules.map(({ name, next, last, runningSince }) => {
      const ended =
        last && `${formatTimestamp(last.at)}, ${last.failure === undefined ? 'ok' : `failed: ${last.failure}`}`;
      const state = runningSince === undefined ? ended : `${formatTimestamp(runningSince)}, running`;
      return [app, name, node, formatTimestamp(next), state ?? '-'].map(printable);
    }),
  );
}

export async function showStats(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const isLive = invocation.flag('stream') && output.interactive;
  for (; ; await systemClock.sleep(REFRESH_MS, { signal })) {
    const listing = await listingOf(client, invocation, context);
    output.document('app-containers', { containers: listing.containers });
    if (isLive) output.passOn('stdout', Buffer.from(CLEAR_SCREEN));
    printTable(listing, context, ['CPU', 'MEMORY', 'LIMIT', 'STATUS'], (container) => [
      container.cpuPercent === undefined ? '-' : `${container.cpuPercent.toFixed(1)}%`,
      container.memoryBytes ? formatBytes(container.memoryBytes) : '-',
      container.memoryLimitBytes === undefined ? '-' : formatBytes(container.memoryLimitBytes),
      statusText(container),
    ]);
    if (!isLive) return;
  }
}
