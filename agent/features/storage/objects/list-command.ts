import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { Listing } from './contract.ts';
import type { ObjectInfo } from './public/object-info.ts';
import { notFound } from './public/errors.ts';
import { redundancy } from './public/wording.ts';
import { asFolder, latestUnder } from './public/names.ts';
import { patient } from './public/transfer.ts';

export async function list(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  const read = async (prefix: string): Promise<Omit<Listing, 'next'>> => {
    if (invocation.flag('deleted'))
      return {
        objects: (await latestUnder(client, prefix, context.signal)).filter(({ deleted }) => deleted),
        folders: [],
      };
    const all: Listing = { objects: [], folders: [], next: '' };
    while (all.next !== null) {
      const page = await client.call(
        'objects.list',
        { prefix, after: all.next, delimiter: invocation.flag('recursive') ? '' : '/' },
        patient(context),
      );
      all.objects.push(...page.objects);
      all.folders.push(...page.folders);
      all.next = page.next;
    }
    return all;
  };
  const inFolder = await read(asFolder(typed));
  const { objects, folders } = inFolder.objects.length + inFolder.folders.length > 0 ? inFolder : await read(typed);
  const empty =
    typed === '' && !invocation.flag('deleted')
      ? 'the store is empty; add a file with `robonet store put FILE`'
      : 'no objects match';
  // A folder's own marker is not part of its content.
  print(
    context,
    { objects: objects.filter(({ name, deleted }) => deleted || name !== asFolder(typed)), folders },
    ['NAME', (object) => object.name],
    empty,
  );
}

export async function versions(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const name = invocation.argument(0) ?? '';
  const objects = await Array.fromAsync(clientFor(invocation).stream('objects.versions', { name }, patient(context)));
  if (objects.length === 0) throw notFound(name);
  print(context, { objects, folders: [] }, ['VERSION', (object) => object.version], '');
}

export async function conflicts(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const objects = await clientFor(invocation).call('objects.conflicts', {}, patient(context));
  print(context, { objects, folders: [] }, ['KEPT AS', (object) => object.name], 'no conflicts');
  if (objects.length > 0)
    context.output.note('compare each copy with its original, then delete it with `robonet store rm NAME`');
}

function print(
  { output }: VerbContext,
  listing: Omit<Listing, 'next'>,
  [heading, label]: [string, (object: ObjectInfo) => string],
  empty: string,
): void {
  if (output.json) return output.document('store-list', listing);
  const rows = [
    ...listing.folders.map((name) => [printable(name), '', '', '', '']),
    ...listing.objects.map((object) => [
      printable(label(object)),
      object.deleted ? 'deleted' : formatBytes(object.size),
      formatRelative(Math.min(object.storedAt, systemClock.wall()), systemClock.wall()),
      printable(object.storedBy),
      redundancy(object),
    ]),
  ];
  if (rows.length === 0) return output.note(empty);
  const columns = [{ heading }, { heading: 'SIZE', align: 'right' } as const, 'STORED', 'BY', 'REDUNDANCY'];
  output.table(columns, rows);
}
