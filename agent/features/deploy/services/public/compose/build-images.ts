/** Sends the build contexts of an app from this computer. */
import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import type { BuildRequest } from '#agent/features/deploy/images/contract.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { packPath } from '#core/node/local-archive.ts';
import { nativePath, portablePath } from '#core/node/portable-path.ts';
import { printable } from '#core/terminal/table.ts';
import { dockerignoreOf } from './ignore-rules.ts';
import { refusal } from './read-source.ts';
import type { Build } from './translation/build.ts';
import { templateSuffixes } from '#agent/features/deploy/images/public/templates.ts';

/**
 * Returns the suffix and path of each balena Dockerfile template of a build. A plain Dockerfile takes precedence, as in
 * Docker.
 */
function templatesOf({ file, options }: Build): readonly (readonly [suffix: string, path: string])[] {
  const path = nativePath(file);
  if (existsSync(path)) {
    const isTemplate = options.dockerfile === '' && /%%(?:BALENA|RESIN)_\w+%%/.test(readFileSync(path, 'utf8'));
    return isTemplate ? [['template', path]] : [];
  }
  return templateSuffixes(options.args)
    .map((suffix) => [suffix, `${path}.${suffix}`] as const)
    .filter(([, each]) => existsSync(each));
}

function dockerfileOf(build: Build): Pick<BuildRequest, 'args' | 'dockerfile' | 'templates'> {
  const { args, dockerfile } = build.options;
  const texts = templatesOf(build).map(([suffix, path]) => [suffix, readFileSync(path, 'utf8')] as const);
  if (texts.length === 0) return { args, dockerfile: dockerfile || readFileSync(nativePath(build.file), 'utf8') };
  const used = Object.entries(build.variables).filter(([name]) => texts.some(([, text]) => text.includes(name)));
  return { args: { ...Object.fromEntries(used), ...args }, dockerfile: '', templates: Object.fromEntries(texts) };
}

/**
 * Whether the context and the Dockerfile of a build exist. If not, warns for a service that names an `image`, and
 * otherwise throws. Many published Compose files have `build` beside `image`, and come without their source.
 */
export function hasSource(build: Build, { output }: VerbContext): boolean {
  const { at, image, isNamed, context, file } = build;
  const missing = [context, file].map(nativePath).find((path) => !existsSync(path));
  if (missing === undefined || templatesOf(build).length > 0) return true;
  const text = `${missing} does not exist; correct \`build\`, or keep the last image with \`robonet app up --no-build\``;
  if (!isNamed) throw refusal([{ ...at, text }], portablePath(process.cwd()));
  output.complain(printable(`${image} is not built, because ${missing} does not exist.`));
  return false;
}

export function packContext(
  folder: string,
  dockerfile: string,
  warn?: (text: string) => void,
): AsyncIterable<Uint8Array> {
  const isIgnored = dockerignoreOf(folder, dockerfile);
  const skips = (path: string): boolean => {
    const status = lstatSync(join(folder, path));
    return status.isSocket() || status.isFIFO() || isIgnored(path, status.isDirectory());
  };
  if (existsSync(join(folder, '.env')) && !skips('.env'))
    warn?.('.env is sent too, and every member can read what the build copies. List it in .dockerignore.');
  return packPath(folder, '.', { skips });
}

/** Builds the images on the mesh, and tags them only after all are built. */
export async function buildImages(
  client: AgentClient,
  builds: readonly Build[],
  common: Pick<BuildRequest, 'needs' | 'on' | 'pull'>,
  context: VerbContext,
): Promise<void> {
  const { output, signal } = context;
  const digests = new Map<string, string>();
  for (const build of builds) {
    const { image, file, options, context: folder } = build;
    output.note(printable(`Sending ${nativePath(folder)} to build ${image}.`));
    const request = { ...options, ...common, ...dockerfileOf(build), pull: common.pull || options.pull };
    const archive = packContext(nativePath(folder), nativePath(file), (text) => output.complain(text));
    const body = withProgress(archive, context, { bytes: 0 });
    let unfinished = '';
    for await (const { text, digest } of client.stream('images.build', request, { signal, body })) {
      const lines = (unfinished + text).split(/[\r\n]+/);
      unfinished = lines.pop() ?? '';
      for (const line of lines) output.note(printable(stripVTControlCharacters(line)));
      if (digest !== undefined) digests.set(image, digest);
    }
  }
  for (const [image, digest] of digests) await client.call('images.tag', { image, digest }, { signal, timeoutMs: 0 });
}
