/** Builds the images of an app from the files of this computer. */
import { hash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { stripVTControlCharacters } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import type { BuildRequest } from '#agent/features/deploy/images/contract.ts';
import { errors } from '#agent/features/deploy/images/public/errors.ts';
import { IMAGE_LIMITS } from '#agent/features/deploy/images/public/limits.ts';
import type { ListedFile } from '#agent/features/deploy/images/public/listing.ts';
import { templateSuffixes } from '#agent/features/deploy/images/public/templates.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { nativePath, portablePath } from '#core/node/portable-path.ts';
import { fileTrouble, readTextFile } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { ContextFiles } from './context-files.ts';
import { dockerignoreOf } from './ignore-rules.ts';
import { refusal } from './read-source.ts';
import type { SyncBuild, WatchSession } from './synced-files.ts';
import type { Build, BuildSecret } from './translation/build.ts';

export interface BuildSources {
  readonly builds: readonly (Build | SyncBuild)[];
  /** Further builds, which run only if one of `builds` needs their image. */
  readonly baseBuilds: readonly Build[];
  /** Returns the value of an environment variable. */
  readonly lookup: (variable: string) => string | undefined;
  /** Collects the files that are sent from each service's main context. */
  readonly sent?: WatchSession['built'] | undefined;
}

/** The most uploads of files for one image. A second is needed only if a builder has lost files meanwhile. */
const UPLOADS_MAX = 3;

const refusalAt = (at: Build['at'], text: string): Error => refusal([{ ...at, text }], portablePath(process.cwd()));

function textOfDockerfile({ at }: Build, path: string): string {
  const file = readTextFile(path, IMAGE_LIMITS.dockerfileCharactersMax);
  if (file.kind === 'problem') throw refusalAt(at, `cannot read ${path}: ${file.why}`);
  return file.text;
}

/**
 * Returns the suffix and path of each balena Dockerfile template of a build. A plain Dockerfile takes precedence, as in
 * Docker.
 */
function templatesOf(build: Build): readonly (readonly [suffix: string, path: string])[] {
  const { file, options } = build;
  const path = nativePath(file);
  if (options.dockerfile !== '') return [];
  if (existsSync(path)) {
    const isTemplate = /%%(?:BALENA|RESIN)_\w+%%/.test(textOfDockerfile(build, path));
    return isTemplate ? [['template', path]] : [];
  }
  return templateSuffixes(options.args)
    .map((suffix) => [suffix, `${path}.${suffix}`] as const)
    .filter(([, each]) => existsSync(each));
}

function dockerfileOf(build: Build): Pick<BuildRequest, 'args' | 'dockerfile' | 'templates'> {
  const { args, dockerfile } = build.options;
  const texts = templatesOf(build).map(([suffix, path]) => [suffix, textOfDockerfile(build, path)] as const);
  if (texts.length === 0) return { args, dockerfile: dockerfile || textOfDockerfile(build, nativePath(build.file)) };
  const used = Object.entries(build.variables).filter(([name]) => texts.some(([, text]) => text.includes(name)));
  return { args: { ...Object.fromEntries(used), ...args }, dockerfile: '', templates: Object.fromEntries(texts) };
}

/**
 * Whether the context and the Dockerfile of a build exist. If not, warns for a service that names an `image`, and
 * otherwise throws. Many published Compose files have `build` beside `image`, and come without their source.
 */
export function hasSource(build: Build, { output }: VerbContext): boolean {
  const { at, image, isNamed, context, file } = build;
  const needed = build.options.dockerfile === '' ? [context, file] : [context];
  const missing = needed.map(nativePath).find((path) => !existsSync(path));
  if (missing === undefined || templatesOf(build).length > 0) return true;
  const text = `${missing} does not exist; correct \`build\`, or keep the last image with \`robonet app up --no-build\``;
  if (!isNamed) throw refusalAt(at, text);
  output.complain(printable(`${image} is not built, because ${missing} does not exist.`));
  return false;
}

function secretsOf({ at, secrets }: Build, lookup: BuildSources['lookup']): BuildRequest['secrets'] {
  let bytesLeft: number = IMAGE_LIMITS.buildSecretBytesMax;
  const spend = (bytes: number): void => {
    bytesLeft -= bytes;
    if (bytesLeft < 0)
      throw refusalAt(at, `the secrets of a build may have ${formatBytes(IMAGE_LIMITS.buildSecretBytesMax)} in all`);
  };
  const valueOf = (secret: BuildSecret): Buffer => {
    const { id, file, variable } = secret;
    if (file === '') {
      const value = lookup(variable);
      if (value === undefined) throw refusalAt(secret.at, `the secret ${id} has no value; set ${variable}`);
      spend(value.length);
      return Buffer.from(value);
    }
    try {
      spend(statSync(nativePath(file)).size);
      return readFileSync(nativePath(file));
    } catch (error) {
      throw error instanceof Fault
        ? error
        : refusalAt(secret.at, `cannot read ${nativePath(file)}: ${fileTrouble(error)}`);
    }
  };
  return Object.fromEntries(secrets.map((secret) => [secret.id, valueOf(secret).toString('base64')]));
}

function filesOf(build: Build | SyncBuild): ContextFiles {
  if ('contexts' in build) return new ContextFiles(build.contexts);
  const { at, context, file, folders } = build;
  const paths = [context, ...folders.values()].map(nativePath);
  const missing = paths.find((path) => !existsSync(path) || !statSync(path).isDirectory());
  if (missing !== undefined) throw refusalAt(at, `the context ${missing} is not a folder`);
  return new ContextFiles(
    paths.map((path, index) => ({ path, isIgnored: dockerignoreOf(path, index === 0 ? nativePath(file) : undefined) })),
  );
}

type Common = Pick<BuildRequest, 'needs' | 'on' | 'pull'>;

/** Builds the images on the mesh, each after those that it needs, and tags them only after all are built. */
export async function buildImages(
  client: AgentClient,
  sources: BuildSources,
  common: Common,
  context: VerbContext,
): Promise<void> {
  const builder = new AppBuilder(client, sources, common, context);
  for (const build of sources.builds) await builder.build(build, []);
  for (const [{ image }, digest] of builder.digests)
    await client.call('images.tag', { image, digest }, { signal: context.signal, timeoutMs: 0 });
}

interface Outcome {
  digest?: string | undefined;
  missingSibling?: string | undefined;
  readonly missingFiles: Set<number>;
}

class AppBuilder {
  readonly digests = new Map<Build, string>();
  readonly #client: AgentClient;
  readonly #sources: BuildSources;
  readonly #common: Common;
  readonly #context: VerbContext;

  constructor(client: AgentClient, sources: BuildSources, common: Common, context: VerbContext) {
    this.#client = client;
    this.#sources = sources;
    this.#common = common;
    this.#context = context;
  }

  /** `waiting` are the builds that need this one. */
  async build(build: Build, waiting: readonly Build[]): Promise<void> {
    if (this.digests.has(build)) return;
    const chain = [...waiting, build];
    if (waiting.includes(build))
      throw refusalAt(build.at, `these images need each other: ${chain.map(({ service }) => service).join(' -> ')}`);
    const { builds, baseBuilds } = this.#sources;
    const others = [...builds, ...baseBuilds].filter(({ image }) => image !== build.image);
    const request = this.#requestFor(build, others);
    const files = filesOf(build);
    const title = printable(`Building ${build.image} from ${nativePath(build.context)}.`);
    this.#context.output.note(title);
    let wanted: readonly ListedFile[] = [];
    for (let uploads = 0; uploads <= UPLOADS_MAX;) {
      const siblings = Object.fromEntries(others.map((each) => [each.image, this.digests.get(each) ?? null]));
      const { digest, missingSibling, missingFiles } = await this.#send({ ...request, siblings }, files.upload(wanted));
      if (digest !== undefined) return void this.digests.set(build, digest);
      const needed = others.findLast(({ image }) => image === missingSibling);
      if (needed === undefined) {
        uploads += 1;
        wanted = files.at(missingFiles);
        this.#announce(build, wanted);
      } else {
        await this.build(needed, chain);
        this.#context.output.note(title);
      }
    }
    throw new Fault(errors.buildFailed, `the builder of ${build.image} keeps losing the files that it is sent`, {
      next: advise`Check its disk with ${listing('status')}.`,
    });
  }

  #requestFor(build: Build, others: readonly Build[]): Omit<BuildRequest, 'siblings'> {
    const { options, at, context, file, folders, services } = build;
    const aliases = others.flatMap(({ isNamed, dockerName, image }) => (isNamed ? [] : [[dockerName, image] as const]));
    const imageContexts = { ...Object.fromEntries(aliases), ...options.imageContexts };
    for (const [name, service] of services) {
      const other = others.find((each) => each.service === service);
      if (other === undefined)
        throw refusalAt(at, `the context ${name} needs the service ${service}; give that a \`build\`, and enable it`);
      imageContexts[name] = other.image;
    }
    const id = hash('sha256', JSON.stringify([hostname(), build.image, context, file, [...folders]]));
    return {
      ...options,
      ...this.#common,
      ...dockerfileOf(build),
      image: build.image,
      pull: this.#common.pull || options.pull,
      imageContexts,
      secrets: secretsOf(build, this.#sources.lookup),
      listing: { id, contexts: [...folders.keys()] },
    };
  }

  #announce({ service, context }: Build, files: readonly ListedFile[]): void {
    const { output } = this.#context;
    const { sent } = this.#sources;
    const paths = files.flatMap(([path]) => (path.startsWith('0/') ? context + path.slice(1) : []));
    sent?.set(service, new Set([...(sent.get(service) ?? []), ...paths]));
    const bytes = files.reduce((sum, [, , , , size]) => sum + size, 0);
    output.note(`Sending ${files.length === 1 ? 'one file' : `${files.length} files`}, ${formatBytes(bytes)}.`);
    if (files.some(([path]) => path === '0/.env'))
      output.complain(
        'The Dockerfile uses .env, and every member can read what a build copies. List it in .dockerignore.',
      );
  }

  async #send(request: BuildRequest, upload: AsyncIterable<Uint8Array>): Promise<Outcome> {
    const { output, signal } = this.#context;
    const body = withProgress(upload, this.#context, { bytes: 0 });
    const outcome: Outcome = { missingFiles: new Set() };
    for await (const progress of this.#client.stream('images.build', request, { signal, body })) {
      for (const line of progress.text.match(/[^\r\n]+/g) ?? []) output.note(printable(stripVTControlCharacters(line)));
      for (const position of progress.missingFiles ?? []) outcome.missingFiles.add(position);
      outcome.digest ??= progress.digest;
      outcome.missingSibling ??= progress.missingSibling;
    }
    return outcome;
  }
}
