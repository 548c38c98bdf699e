/** `robonet volume list`, `show`, `snapshots`, `retention` and `move`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { describeCopies, describeWindow } from './public/describe-copies.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import type { SnapshotView } from './public/schemas.ts';
import { VOLUME_LIMITS as LIMITS } from './public/limits.ts';
import { describeLoss, describeRetention, describeSpace, describeState, lossesOf } from './model/describe.ts';
import { describeSetAside } from './model/set-aside.ts';
import type { Output } from './requests/requests.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { runMove } from './public/move-command.ts';
import { setRetention } from './changes.ts';

type Exit = Promise<number | undefined>;

function noteOf({ label, isRequested = false, isAbandoned = false, updates = [] }: SnapshotView): string {
  if (label === 'undo') return isAbandoned ? 'set aside when an update was undone' : 'before a restore or an import';
  // Such a snapshot has the date of the former holder's last snapshot.
  if (label === 'unreplicated') return 'unreplicated changes that were set aside, also those after this time';
  if (isAbandoned) return 'the service went on without these changes';
  if (isRequested) return 'on request';
  return updates.length === 0 ? '' : `before the update to ${updates.map(({ to }) => to.slice(0, 7)).join(', ')}`;
}

function printTable({ output }: VerbContext, headings: readonly string[], rows: readonly (readonly string[])[]): void {
  const cells = rows.map((row) => row.map((cell) => printable(cell)));
  output.table(headings, cells);
}

/** Fetches the space of volumes. Returns an empty list on a `Fault`, because the list is useful without sizes. */
function spaceOf(invocation: Invocation, signal: AbortSignal): Output<'volumes.space'> {
  return clientFor(invocation)
    .call('volumes.space', { volume: invocation.argument(0) }, { signal })
    .catch((error: unknown) => (isFault(error) ? [] : Promise.reject(error)));
}

export async function listVolumes(invocation: Invocation, context: VerbContext): Exit {
  const { output, signal } = context;
  const volumes = await clientFor(invocation).call('volumes.list', {}, { signal });
  const space = await spaceOf(invocation, signal);
  output.document('volume-list', { volumes, space });
  const rows = volumes.map((each) => [
    `${each.service}/${each.name}`,
    each.holder,
    describeCopies(each),
    each.windowMs === undefined ? '-' : formatDuration(each.windowMs),
    ...describeSpace(space, each),
    describeState(each),
  ]);
  if (rows.length === 0)
    output.note('No volumes. Give a service one with `robonet service run NAME --volume data -- COMMAND`.');
  else printTable(context, ['VOLUME', 'HOLDER', 'COPIES', 'WINDOW', 'SIZE', 'GROWTH', 'SNAPSHOTS', 'STATE'], rows);
  if (space.some(({ snapshotBytes }) => (snapshotBytes ?? 0) >= LIMITS.freedBytesMin))
    output.note('Snapshots keep deleted files. `robonet volume prune SERVICE` frees that space.');
  if (volumes.some(({ windowMs = 0 }) => windowMs > LIMITS.roundMs))
    output.note(
      'To spare a card, a volume is copied once in its WINDOW. Only its first few changes after a quiet time are copied within 2 s.',
    );
  output.line(
    ...new Set(
      volumes.flatMap((each) => [
        ...lossesOf(each).map((loss) => printable(`${each.service} ${describeLoss(loss)}`)),
        ...(each.setAside ?? []).map((kept) => `${each.service} has unreplicated changes in ${describeSetAside(kept)}`),
      ]),
    ),
  );
  return undefined;
}

export async function showVolume(invocation: Invocation, { output, signal }: VerbContext): Exit {
  const volumes = await clientFor(invocation).call(
    'volumes.list',
    { volume: invocation.argument(0) ?? '' },
    { signal },
  );
  const space = await spaceOf(invocation, signal);
  output.document('volume-list', { volumes, space });
  for (const each of volumes) {
    const [size, growth, snapshots] = describeSpace(space, each);
    const pairs: [string, string][] = [
      ['kind', each.kind],
      ['holder', each.holder],
      ['state', describeState(each)],
      ['copies', describeCopies(each)],
      ['size', size],
      ['growth', growth],
      ['snapshots', snapshots],
    ];
    if (each.windowMs !== undefined) pairs.push(['window', describeWindow(each.windowMs)]);
    if (each.waitReason !== undefined) pairs.push(['would wait', each.waitReason]);
    for (const loss of lossesOf(each)) pairs.push(['failover', describeLoss(loss)]);
    for (const kept of each.setAside ?? []) pairs.push(['set aside', describeSetAside(kept)]);
    output.line(`${each.service}/${each.name}`, ...renderPairs(pairs, '  ').map((line) => printable(line)));
  }
  return undefined;
}

export async function listSnapshots(invocation: Invocation, context: VerbContext): Exit {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const volume = invocation.argument(0) ?? '';
  const snapshots = await client.call('volumes.snapshots', { volume }, { signal });
  if (invocation.flag('sizes')) output.note('Measuring the snapshots. With many files this takes minutes.');
  const timeoutMs = invocation.flag('sizes') ? LIMITS.usageMsMax : LIMITS.usageMs;
  // The list is useful without sizes.
  const usage = await client
    .call('volumes.usage', { volume, timeoutMs }, { signal, timeoutMs: 0 })
    .catch((error: unknown) => (isFault(error) ? [] : Promise.reject(error)));
  output.document('volume-snapshots', { snapshots, usage });
  const rows = snapshots.map((snapshot) => {
    const [exclusive] = usage.flatMap(({ exclusiveBytes }) => exclusiveBytes[snapshot.id] ?? []);
    // Unreplicated changes share their data with the former holder's other snapshots.
    const bytes = snapshot.label === 'unreplicated' ? snapshot.changedBytes : exclusive;
    const size = bytes === undefined ? '?' : formatBytes(bytes);
    return [snapshot.id, formatTimestamp(snapshot.at), size, snapshot.nodes.toSorted().join(', '), noteOf(snapshot)];
  });
  if (rows.length === 0) output.note('No reachable node has a snapshot. A local volume has none.');
  else printTable(context, ['SNAPSHOT', 'TAKEN', 'SIZE', 'NODES', 'NOTE'], rows);
  const totals = usage.flatMap(({ node, bytes }) => (bytes === null ? [] : [`${formatBytes(bytes)} on ${node}`]));
  if (totals.length > 0) output.note(printable(`Beyond the present data, snapshots hold ${totals.join(', ')}.`));
  if (totals.length < usage.length)
    output.note('Not every node measured their space in time; --sizes waits for up to 10 minutes.');
  return undefined;
}

export async function showOrSetRetention(invocation: Invocation, context: VerbContext): Exit {
  const { output, signal } = context;
  const volume = invocation.argument(0) ?? '';
  const counts = {
    tenMinutely: invocation.number('tenMinutely'),
    hourly: invocation.number('hourly'),
    daily: invocation.number('daily'),
    weekly: invocation.number('weekly'),
  };
  if (Object.values(counts).some((count) => count !== undefined)) {
    const input = { volume, ...counts, reason: invocation.text('reason') };
    return runChange(setRetention, input, invocation, context, { asks: 'always', document: 'volume-retention' });
  }
  const result = await clientFor(invocation).call('volumes.retention', { volume }, { signal });
  output.document('volume-retention', result);
  output.line(`Each node keeps ${describeRetention(result.retention)} of ${result.service}.`);
  return undefined;
}

export function moveVolume(invocation: Invocation, context: VerbContext): Exit {
  const to = invocation.text('to') ?? invocation.argument(1);
  if (to === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'name the new holder: `robonet volume move VOLUME --to NODE`');
  return runMove({ volume: invocation.argument(0) ?? '', to }, invocation, context);
}
