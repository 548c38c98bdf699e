/** Gets the key that a deployment needs, and plans the encryption of what it stores. */
import { knownVersions } from '../cluster/value-access.ts';
import type { Target } from '../public/deployment.ts';
import { openSpec } from '../public/sealed-spec.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { decryptUpload } from '../public/uploads.ts';
import { versionOf } from '../public/versions.ts';
import type { Draft } from './draft.ts';

/** Returns the target with the values of an encrypted definition, if that is a stored version or an undo's. */
export async function openedTarget({ parts, name }: Draft, target: Target, isUndo: boolean): Promise<Target> {
  if (target.kind !== 'spec' || target.spec.sealed === undefined) return target;
  const isKnown = knownVersions(parts, name).some((each) => versionOf(each) === versionOf(target.spec));
  if (!isKnown && !isUndo) throw parts.encryption.keyFault(name);
  return { ...target, spec: openSpec(name, target.spec, (await parts.platform.use('secrets')).dataKeys) };
}

/** Adds the steps that store uploaded files with the app's key. */
export function planUploads({ parts, name, acting, steps }: Draft, { uploads }: Target & { kind: 'spec' }): void {
  if (uploads === undefined) return;
  for (const stored of uploads.digests)
    steps.push(async () => {
      const files = decryptUpload(await (await parts.platform.use('images')).files(stored), uploads.key);
      const { digest } = await acting.api.call('images.put-files', { files, dryRun: true });
      await parts.encryption.storeFiles(acting, name, digest, files);
    });
}

/** Adds the step that gives the app a key. It comes first, because the other steps store files. */
export function planEncryption(draft: Draft, target: Target, spec: ServiceSpec): void {
  const { parts, name, steps } = draft;
  if (spec.containers === undefined || spec.sealed !== undefined) return;
  steps.unshift(() => parts.encryption.prepare(name, spec, target.kind === 'rename' ? target.from : name));
}
