/** The catalog feature inside the running agent. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import * as z from 'zod';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type Entry, slugOf } from './casaos.ts';
import { listing } from './contract.ts';
import { errors } from './errors.ts';
import { Library, readEntries } from './library.ts';
import { CATALOG_LIMITS as LIMITS } from './limits.ts';
import { type AppFile, isUrl, readUrl } from './sources.ts';
import { Template } from './template.ts';

/** As container images name them. */
const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', x86_64: 'amd64', aarch64: 'arm64' };
const appFile = z.object({ folder: z.string().max(255), text: z.string().max(LIMITS.fileBytesMax).nullable() });

export async function start(platform: Platform): Promise<Service<'catalog'>> {
  const { members, authority, clock } = platform;
  const library = new Library(platform);
  const scratch = join(platform.directory, 'downloads');
  await rm(scratch, { recursive: true, force: true });

  const hosts = (): readonly { name: string; arch: string }[] =>
    members
      .list()
      .flatMap(({ name, capabilities }) =>
        capabilities === null ? [] : [{ name, arch: ARCHITECTURES[capabilities.arch] ?? capabilities.arch }],
      );
  const hostsFor = ({ architectures }: Entry, all = hosts()): readonly string[] =>
    all.filter(({ arch }) => architectures.length === 0 || architectures.includes(arch)).map(({ name }) => name);
  const find = async (app: string): Promise<Entry> => {
    const entry = (await library.entries()).find(({ id }) => id === app.toLowerCase());
    if (entry === undefined) throw new Fault(errors['RN-CATALOG-002'], `no catalogue has an app ${app}`);
    if (hostsFor(entry).length > 0) return entry;
    throw new Fault(
      errors['RN-CATALOG-002'],
      `${app} runs only on ${entry.architectures.join(', ')}, which no node has`,
    );
  };

  return {
    api: {
      'catalog.list': () => library.list(),
      'catalog.add': async ({ source: given, name: chosen, dryRun }, { principal, body, hasBody, signal }) => {
        // Every member can read the source, and a URL may hold credentials.
        const source = isUrl(given) ? given.replace(/(?<=\/\/)[^/]*@|[?#].*/g, '') : given;
        const known = library.list();
        const name = chosen ?? known.find((each) => each.source === source)?.name ?? nameOf(source);
        if (known.filter((each) => each.name !== name).length >= LIMITS.catalogsMax)
          throw new Fault(errors['RN-CATALOG-001'], `a mesh has at most ${LIMITS.catalogsMax} catalogues`, {
            next: 'Remove one with `robonet app catalog remove NAME`.',
          });
        const { entries, skipped } = await readEntries(
          hasBody ? readLines(body) : readUrl(given, scratch, signal),
        ).catch((error: unknown) => {
          throw new Fault(errors['RN-CATALOG-001'], `cannot read ${source}: ${messageOf(error)}`, { cause: error });
        });
        const view = { name, source, apps: entries.length, addedAt: clock.wall() };
        if (!dryRun) {
          await library.put(view, entries, principal);
          authority.record(principal, { code: 'CATALOG_CHANGED', text: `catalogue ${name} was read from ${source}` });
        }
        return { ...view, skipped };
      },
      'catalog.remove': async ({ name, dryRun }, { principal }) => {
        await library.remove(name, dryRun, principal);
        if (!dryRun) authority.record(principal, { code: 'CATALOG_CHANGED', text: `catalogue ${name} was removed` });
        return null;
      },
      'catalog.search': async ({ query }) => {
        const matches = search(await library.entries(), query);
        const all = hosts();
        const apps = matches.filter((entry) => hostsFor(entry, all).length > 0).map((entry) => listing.parse(entry));
        return { apps, unfit: matches.length - apps.length };
      },
      'catalog.show': async ({ app, timeZone }) => {
        const entry = await find(app);
        const name = entry.id.replace(/.*\//, '');
        const { variables } = new Template(entry, { name, timeZone, values: {}, on: [] });
        const images = [...new Set(Object.values(entry.services).map(({ image }) => image))];
        return { ...listing.parse(entry), name, description: entry.description, notes: entry.notes, images, variables };
      },
      'catalog.render': async ({ app, ...choices }) => {
        const entry = await find(app);
        const fitting = hostsFor(entry);
        return new Template(entry, { ...choices, on: fitting.length < hosts().length ? fitting : [] }).render();
      },
    },
  };
}

async function* readLines(body: AsyncIterable<Uint8Array>): AsyncIterable<AppFile> {
  for await (const line of createInterface({ input: Readable.from(body) })) yield appFile.parse(JSON.parse(line));
}

/** A repository's archive is named after the repository, not after its branch. */
function nameOf(source: string): string {
  return (
    slugOf(
      source
        .replace(/\/archive\/.*\.zip$|\.zip$|[/\\]Apps$/i, '')
        .split(/[/\\]/)
        .at(-1) ?? '',
    ) || 'apps'
  );
}

/** A match in the name comes first, and one that needs the description last. */
function search(entries: readonly Entry[], query: string): readonly Entry[] {
  const words = query.toLowerCase().split(/\s+/);
  const ranked = entries.map((entry) => {
    const name = `${entry.id} ${entry.title}`;
    const summary = `${name} ${entry.tagline} ${entry.category}`;
    const texts = [name, summary, `${summary} ${entry.description}`].map((text) => text.toLowerCase());
    return { entry, rank: texts.findIndex((text) => words.every((word) => text.includes(word))) };
  });
  return ranked
    .filter(({ rank }) => rank >= 0)
    .sort((a, b) => a.rank - b.rank || a.entry.id.localeCompare(b.entry.id))
    .map(({ entry }) => entry);
}
