/** Plans how a source and its read-only mounts are stored. */
import { hash } from 'node:crypto';
import type { Project } from '#agent/lib/compose/project.ts';
import { isWithin, type SourceTree } from '../public/compose/source-tree.ts';
import type { App } from '../public/compose/translation/app.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { Reader } from '#agent/lib/secrets/schemas.ts';
import type { AppSource, SourceFile } from '../public/source.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { saveSource, sealLabel, type StoredSource } from '../records/stored-source.ts';
import type { Draft } from './draft.ts';
import { keysOf, possibleReaders } from './private-values.ts';
import { slowHash } from './slow-hash.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';

export interface Translation {
  readonly source: AppSource;
  readonly tree: SourceTree;
  readonly project: Project;
  readonly app: App;
}

interface PlannedSource {
  /** The digest of each of the app's uploads, in their order. */
  readonly bundles: readonly string[];
  /** Whether a node will have the private files. */
  readonly isSealed: boolean;
}

const isFolder = (file: SourceFile): boolean => typeof file !== 'string' && file.content === null;

export async function planSource(
  draft: Draft,
  translation: Translation,
  hosts: readonly NodeView[],
): Promise<PlannedSource> {
  const { name, acting, parts } = draft;
  const { tree, app, project } = translation;
  const { variables = {}, ...source } = translation.source;
  const bundles = await planBundles(draft, translation);
  const { open = [], closed = [] } = Object.groupBy(Object.entries(source.files), ([path, file]) => {
    const absolute = tree.absolute(path);
    if (tree.privateFileAt(absolute) !== undefined) return 'closed';
    if (app.uploads.some((upload) => isWithin(upload.path, absolute))) return 'bundled';
    return isFolder(file) || project.composeFiles.includes(absolute) ? 'open' : 'closed';
  });
  const hasPrivatePart = closed.length + Object.keys(variables).length > 0;
  const privateText = canonicalJson({ files: Object.fromEntries(closed), variables });
  const keys = hasPrivatePart ? await trustedKeys(draft, hosts) : [];
  // What follows a `$` in a password is looked up as a variable too, and its name must not become public.
  const publicWords = new Set(
    project.composeFiles.flatMap((path) => {
      const file = tree.read(path);
      return file.kind === 'text' ? file.text.split(/\W+/) : [];
    }),
  );
  const plain = {
    source: { ...source, files: Object.fromEntries(open) },
    withheld: [...closed.map(([path]) => path), ...Object.keys(variables).map((variable) => `$${variable}`)].sort(),
    variables: [...project.variables]
      .filter((each) => publicWords.has(each) && !/^(?:COMPOSE_|PWD$)/.test(each))
      .sort(),
    bundles: Object.fromEntries(bundles),
    folders: Object.fromEntries([
      ...[...app.seeds].map(([volume, { path }]) => [volume, tree.relative(path)] as const),
      ...[...app.files].map(([volume, path]) => [volume, tree.relative(path)] as const),
    ]),
  };
  const salt = hash('sha256', canonicalJson([plain, keys.map(({ key }) => key).sort()]));
  const fingerprint = hasPrivatePart ? await slowHash(privateText, salt) : salt.slice(0, 12);

  draft.source = parts.records.deploymentsOf(name).sources.find((each) => each.fingerprint === fingerprint);
  // The stored source may be encrypted with a key that is lost.
  if (draft.source === undefined || parts.encryption.lacksKey(name))
    draft.steps.push(async () => {
      // Only a deployment that keeps the version gets here without a key. The present source stays.
      if (parts.encryption.lacksKey(name)) return;
      const stored: StoredSource = {
        ...plain,
        sealed: keys.length === 0 ? null : seal(sealLabel(name), privateText, keys),
      };
      draft.source = { digest: await saveSource(acting, stored, parts.records.keyOf(name)), fingerprint };
    });
  return { bundles: bundles.map(([, digest]) => digest), isSealed: keys.length > 0 };
}

async function planBundles(
  { acting, steps, parts, name }: Draft,
  { app, tree }: Translation,
): Promise<[path: string, digest: string][]> {
  const bundles: [string, string][] = [];
  for (const { path } of app.uploads) {
    const files = tree.publicBundle(path);
    const { digest } = await acting.api.call('images.put-files', { files, dryRun: true });
    bundles.push([tree.relative(path), digest]);
    steps.push(() => parts.encryption.storeFiles(acting, name, digest, files));
  }
  return bundles;
}

/**
 * Returns the encryption keys of these nodes. If a node may not hold secrets, adds a notice and returns no keys,
 * because an app without private values can still run there.
 */
async function trustedKeys(draft: Draft, hosts: readonly NodeView[]): Promise<readonly Reader[]> {
  try {
    const nodes = await possibleReaders(draft, hosts);
    return nodes.length === 0 ? [] : await keysOf(draft, nodes);
  } catch (error) {
    if (!isFault(error, ERROR_CODE.secretNotReadable)) throw error;
    const text = `The mesh gets no copy of .env, and no edits in writable folders: ${error.message}.`;
    draft.effects.push({ kind: 'source', level: 'notice', subject: draft.name, text });
    return [];
  }
}
