/** The catalog feature inside the running agent. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import * as z from 'zod';
import { SourceTree } from '#agent/features/deploy/services/public/compose/source-tree.ts';
import { portsOf } from '#agent/features/deploy/services/public/versions.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Entry } from './casaos.ts';
import { listing } from './contract.ts';
import { errors } from './errors.ts';
import { followCatalog, originOf, originSection } from './follow.ts';
import { iconAt } from './icons.ts';
import { Library, type Offered, readEntries } from './library.ts';
import { CATALOG_LIMITS as LIMITS } from './limits.ts';
import { nameFor, originOfSource } from './naming.ts';
import { type AppFile, isUrl, readUrl } from './sources.ts';
import { Template } from './template.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';

/** Maps a node's architecture to the name that container images use. */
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
  const find = async (app: string): Promise<Offered> => {
    const entry = (await library.entries()).find(({ id }) => id === app.toLowerCase());
    if (entry === undefined) throw new Fault(errors.catalogAppNotFound, `no catalogue has an app ${app}`);
    if (hostsFor(entry).length > 0) return entry;
    throw new Fault(
      errors.catalogAppNotFound,
      `${app} runs only on ${entry.architectures.join(', ')}, which no node has`,
    );
  };
  const followed = async (origin: string): Promise<Entry> => {
    const [catalog = '', app] = origin.split('/');
    const entry = (await library.entriesOf(catalog)).find(({ id }) => id === app);
    if (entry === undefined) throw new Fault(errors.catalogAppNotFound, `the catalogue ${catalog} has no app ${app}`);
    return entry;
  };
  const requireRoomFor = (name: string): void => {
    if (library.list().filter((each) => each.name !== name).length < LIMITS.catalogsMax) return;
    throw new Fault(errors.catalogUnreadable, `a mesh has at most ${LIMITS.catalogsMax} catalogues`, {
      next: inTerminal('Remove one with `robonet app catalog remove NAME`.'),
    });
  };
  platform.loop(
    'renewing the catalogues of apps',
    { every: LIMITS.renewCheckMs, leaderOnly: true, ...LONG_ROUNDS },
    () => library.renew((source) => readUrl(source, scratch, platform.signal), clock.wall()),
  );

  (await platform.use('services')).provideCatalogUpdates(async (name, compose) =>
    followCatalog(compose, { name, takenPorts: await portsInUse(platform, name) }, followed),
  );

  return {
    api: {
      'catalog.list': () => library.list(),
      'catalog.add': async ({ source: given, name: chosen, dryRun }, { principal, body, hasBody, signal }) => {
        const origin = originOfSource(given);
        const { source } = origin;
        requireRoomFor(chosen ?? nameFor(origin, library.origins()));
        const { entries, skipped } = await readEntries(
          hasBody ? readLines(body) : readUrl(given, scratch, signal),
        ).catch((error: unknown) => {
          throw new Fault(errors.catalogUnreadable, `cannot read ${source}: ${messageOf(error)}`, { cause: error });
        });
        // Another catalogue may have been added during the download.
        const name = chosen ?? nameFor(origin, library.origins());
        const view = { name, source, apps: entries.length, addedAt: clock.wall() };
        if (!dryRun) {
          await library.put({ ...view, ...origin, renews: isUrl(given) && source === given }, entries, principal);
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
        const template = new Template(entry, {
          name,
          timeZone,
          values: {},
          on: [],
          takenPorts: await portsInUse(platform),
        });
        const variables = template.variables.map((each) => ({ ...each, suggested: template.generated[each.name] }));
        const images = [...new Set(Object.values(entry.services).map(({ image }) => image))];
        return { ...listing.parse(entry), name, description: entry.description, notes: entry.notes, images, variables };
      },
      'catalog.icon': async ({ app, isInstalled }) => {
        if (isInstalled !== true) return iconAt(platform, (await find(app)).icon);
        const origin = await installedFrom(platform, app);
        return iconAt(platform, (await library.entries()).find((entry) => entry.origin === origin)?.icon);
      },
      'catalog.render': async ({ app, ...given }, { principal }) => {
        const { name } = given;
        const entry = await find(app);
        const fitting = hostsFor(entry);
        const wanted = {
          ...given,
          on: fitting.length < hosts().length ? fitting : [],
          takenPorts: await portsInUse(platform, name),
        };
        const { generated, variables } = new Template(entry, wanted);
        const hasData = variables.some(({ kind }) => kind === 'password') && (await hasLeftData(platform, name));
        const reuses = hasData && Object.keys(generated).length > 0;
        const earlier = reuses ? await earlierEnv(platform.as(principal), name) : '';
        const choices = { ...wanted, earlierPasswords: reuses ? (earlier.match(/^\w+(?==)/gm) ?? []) : undefined };
        const rendered = new Template(entry, choices).render();
        if (hasData)
          rendered.warnings.push(
            `It gets the data of the removed ${name}, which works only with the passwords that it had.`,
          );
        const compose = rendered.compose + originSection(entry.origin, entry, choices);
        return { ...rendered, compose, env: earlier + rendered.env };
      },
    },
  };
}

/** Returns the ports that services other than `except` use on any node, since an app may move to any node. */
async function portsInUse({ api }: Platform, except?: string): Promise<readonly number[]> {
  const others = (await api.call('services.definitions', {})).filter(({ name }) => name !== except);
  return others.flatMap(({ spec }) => [
    ...portsOf(spec).map((port) => Number.parseInt(port, 10)),
    ...(spec.publish?.ports ?? []).map(({ port }) => port),
    ...(typeof spec.publish?.http === 'number' ? [spec.publish.http] : []),
  ]);
}

async function installedFrom({ api }: Platform, name: string): Promise<string | undefined> {
  const view = await api.call('services.source', { name });
  const file = view && new SourceTree(view.source).read('compose.yaml');
  return file?.kind === 'text' ? originOf(file.text) : undefined;
}

async function hasLeftData({ api }: Platform, name: string): Promise<boolean> {
  if ((await api.call('services.definitions', {})).some((each) => each.name === name)) return false;
  return (await api.call('volumes.inventory', {})).volumes.some(({ service }) => namesSet(name, service));
}

/**
 * Returns the `.env` file of the app's earlier installation, or an empty string. `api` must act as the caller, because
 * only an admin may read that file.
 */
async function earlierEnv({ api }: Platform, name: string): Promise<string> {
  const view = await api.call('services.source', { name, withPrivate: true }).catch((cause: unknown) => {
    if (!isFault(cause, ERROR_CODE.operatorNotPermitted)) throw cause;
    throw new Fault(cause, `the kept data of ${name} needs its old passwords, which only an admin may read`, {
      next: `Choose Reinstall on the page of ${name}, or another name.`,
      cause,
    });
  });
  const file = view && new SourceTree(view.source).read('.env');
  return file?.kind === 'text' ? `${file.text.trimEnd()}\n` : '';
}

async function* readLines(body: AsyncIterable<Uint8Array>): AsyncIterable<AppFile> {
  for await (const line of createInterface({ input: Readable.from(body) })) yield appFile.parse(JSON.parse(line));
}

/**
 * Returns the entries that contain all words of the query. Matches in the name come first, and matches that need the
 * description come last.
 */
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
