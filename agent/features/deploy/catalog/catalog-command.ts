/** `robonet app catalog` and `app search`. */
import { resolve } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { exitCodeOf, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from './errors.ts';
import { originOfSource } from './naming.ts';
import { isUrl, readLocal } from './sources.ts';

type AddedCatalog = OutputOf<Api['catalog.add']>;

const NO_CATALOG = 'This mesh has no catalogue. Add one with `robonet app catalog add FOLDER_OR_URL`.';

export function printTable(
  { output }: VerbContext,
  headings: readonly string[],
  rows: readonly (readonly string[])[],
): void {
  const cells = rows.map((row) => row.map((cell) => printable(cell.replace(/\s+/g, ' '))));
  if (rows.length > 0) output.table(headings, cells);
}

export async function listCatalogs(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const catalogs = await clientFor(invocation).call('catalog.list', {}, { signal: context.signal });
  context.output.document('app-catalogs', { catalogs });
  const rows = catalogs.map(({ name, apps, addedAt, source }) => [
    name,
    String(apps),
    formatTimestamp(addedAt),
    source,
  ]);
  printTable(context, ['NAME', 'APPS', 'READ', 'SOURCE'], rows);
  if (catalogs.length === 0) context.output.note(NO_CATALOG);
  return undefined;
}

/**
 * Runs `robonet app catalog add`. A folder or a ZIP file is uploaded from this computer; a URL is downloaded by the
 * agent.
 */
export async function addCatalog(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const typed = invocation.argument(0) ?? '';
  const source = isUrl(typed) ? typed : resolve(typed);
  const input = { source, name: invocation.text('name') };
  const send = async (fields: typeof input & { dryRun?: true }): Promise<AddedCatalog> => {
    output.note(
      isUrl(source) ? 'Downloading the catalogue. A large one takes some minutes.' : 'Reading the catalogue.',
    );
    const options = { signal, timeoutMs: 0, ...(!isUrl(source) && { body: linesOf(source) }) };
    const added = await clientFor(invocation).call('catalog.add', fields, options);
    for (const reason of added.skipped) output.note(printable(`Skipped ${reason}.`));
    return added;
  };
  const known = await clientFor(invocation).call('catalog.list', {}, { signal });
  const warnings = known
    .filter((each) => each.name === input.name && each.source !== originOfSource(source).source)
    .map((each) => `This replaces the catalogue ${each.name} from ${each.source}. Leave out --name to keep both.`);
  const plan = async (): Promise<{ steps: string[]; warnings: string[] }> => ({
    steps: [`add ${describe(await send({ ...input, dryRun: true }))}`],
    warnings,
  });
  return runLocalChange(
    {
      // A plan reads the whole catalogue, so it is made beforehand only if there is something to confirm.
      plan: warnings.length === 0 ? plan : await plan(),
      asks: 'always',
      async run() {
        const added = await send(input);
        output.document('app-catalog-added', added);
        output.line(`Added ${describe(added)}.`);
        return exitCodeOf({ message: '', skipped: added.skipped });
      },
    },
    invocation,
    context,
  );
}

function describe({ name, apps }: AddedCatalog): string {
  return `the catalogue ${name} with ${apps} ${apps === 1 ? 'app' : 'apps'}`;
}

async function* linesOf(path: string): AsyncIterable<Uint8Array> {
  try {
    for await (const file of readLocal(path)) yield Buffer.from(`${JSON.stringify(file)}\n`);
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    throw new Fault(
      errors.catalogUnreadable,
      `cannot read ${path}: ${isMissing ? 'it does not exist' : messageOf(error)}`,
    );
  }
}

export async function searchApps(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const { apps, unfit } = await client.call('catalog.search', { query: invocation.arguments.join(' ') }, { signal });
  output.document('app-search', { apps, unfit });
  printTable(
    context,
    ['APP', 'CATEGORY', 'ABOUT'],
    apps.map(({ id, category, tagline }) => [id, category, tagline]),
  );
  if (apps.length === 0)
    output.note((await client.call('catalog.list', {})).length === 0 ? NO_CATALOG : 'No app matches.');
  if (unfit > 0) output.note(`Left out: ${unfit} for other architectures than the nodes have.`);
  return undefined;
}
