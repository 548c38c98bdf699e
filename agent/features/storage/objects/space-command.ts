/** `store prune`, `retention` and `purged`. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { clientFor } from '#agent/cli/connection.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatLimit, formatRelative, parseDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { freeSpace, freeUnreferenced, setRetention } from './public/changes.ts';
import { patient } from './public/transfer.ts';

const KINDS = [
  ['oldVersions', 'old-versions'],
  ['purged', 'purged'],
  ['uploads', 'uploads'],
] as const;

export async function prune(invocation: Invocation, context: VerbContext): Promise<number> {
  if (invocation.flag('unreferenced')) return pruneUnreferenced(invocation, context);
  const name = invocation.argument(0) ?? '';
  const kinds = KINDS.flatMap(([flag, kind]) => (invocation.flag(flag) ? [kind] : []));
  if (kinds.length === 0)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'say what to free', {
      next: 'Add --old-versions, --purged, --uploads or --unreferenced. `robonet store status` shows their sizes.',
    });
  const input = { kinds, name: name === '/' ? '' : name, reason: invocation.text('reason') };
  return runChange(freeSpace, input, invocation, context, { document: 'store-prune' });
}

async function pruneUnreferenced(invocation: Invocation, context: VerbContext): Promise<number> {
  if (invocation.argument(0) !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'unreferenced data belongs to no folder', {
      next: 'Leave the folder out.',
    });
  const input = { reason: invocation.text('reason') };
  return runChange(freeUnreferenced, input, invocation, context, { asks: 'always', document: 'store-prune' });
}

export async function retention(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const typed = invocation.argument(0);
  const duration = invocation.argument(1);
  const folder = typed?.replace(/\/$/, '');
  if (folder === '' || folder?.includes('/') === true)
    throw new Fault(ERROR_CODE.invalidCommandLine, `"${typed ?? ''}" is not a top-level folder`, {
      next: 'For the whole store, run `robonet config set objects.keep DURATION`.',
    });
  if (folder !== undefined && duration !== undefined) {
    // Somebody who means days or months would lose the old versions at once.
    if (/^[\d.]+m?$/i.test(duration.trim()) && Number.parseFloat(duration) !== 0)
      throw new Fault(ERROR_CODE.invalidCommandLine, `'${duration}' is ambiguous`, {
        next: 'Write days or weeks, such as 30d or 26w, or minutes as 5min.',
      });
    const keep = duration === 'default' ? undefined : parseDuration(duration);
    if (keep?.kind === 'problem') throw new Fault(ERROR_CODE.invalidCommandLine, keep.problem);
    const input = { folder, keepMs: keep?.value ?? null, reason: invocation.text('reason') };
    return runChange(setRetention, input, invocation, context, {
      document: 'store-retention',
      print: ({ result }) => result && printRetention(result, folder, context),
    });
  }
  const policy = await clientFor(invocation).call('objects.retention', {});
  context.output.document('store-retention', policy);
  printRetention(policy, folder, context);
  return undefined;
}

function printRetention(
  policy: OutputOf<Api['objects.retention']>,
  folder: string | undefined,
  { output }: VerbContext,
): void {
  const folders = policy.folders.filter((each) => folder === undefined || each.folder === folder);
  const rest =
    folder === undefined || folders.length === 0
      ? [[folder === undefined ? '(all others)' : `${folder}/`, `${formatLimit(policy.keepMs)} (default)`]]
      : [];
  const rows = [...folders.map((each) => [`${each.folder}/`, formatLimit(each.keepMs)]), ...rest].map((row) =>
    row.map(printable),
  );
  output.table(['FOLDER', 'OLD VERSIONS ARE KEPT FOR'], rows);
}

export async function purged(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output } = context;
  const versions = await Array.fromAsync(
    clientFor(invocation).stream('objects.purged', { prefix: invocation.argument(0) ?? '' }, patient(context)),
  );
  output.document('store-purged', { versions });
  const missing = versions.filter(({ isRestored }) => isRestored !== true);
  const restored = versions.length - missing.length;
  if (restored > 0)
    output.note(
      `not listed: ${String(restored)} that were restored; \`robonet store prune --purged\` frees their purged copies too`,
    );
  const rows = missing.map(({ object, purgedAt, purgedBy }) => [
    printable(object.name),
    object.version,
    formatBytes(object.size),
    formatRelative(Math.min(purgedAt, systemClock.wall()), systemClock.wall()),
    printable(purgedBy),
  ]);
  if (rows.length === 0) {
    if (restored === 0) output.note('no purged versions are held');
    return undefined;
  }
  const columns = ['NAME', 'VERSION', { heading: 'SIZE', align: 'right' } as const, 'PURGED', 'BY'];
  output.table(columns, rows);
  output.note(
    'an admin can bring them back with `robonet store restore NAME`, or free them with `robonet store prune --purged`',
  );
}
