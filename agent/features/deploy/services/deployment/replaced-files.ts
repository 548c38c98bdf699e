/** Refuses to replace a file that the app has changed by the owner's older copy, as when that is moved or gets `:ro`. */
import type { ContainerMount } from '#agent/platform/workloads/container-spec.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { listingOfFile } from '../data/owner-files.ts';
import { errors } from '../public/compose/errors.ts';
import { pendingDigest } from '../public/compose/translation/mounts.ts';
import { hasOwnVolume, type VolumeMount } from '../public/implied-volumes.ts';
import type { Draft } from './draft.ts';
import { asTyped, compare, type ExistingVolumes, mayCompareFiles } from './folders.ts';
import type { Translation } from './source.ts';

/** No file has this hash, so a comparison sends it only to a file that the app has not changed. */
const OTHER_CONTENT = '0'.repeat(64);

export async function refuseStaleFiles(
  draft: Draft,
  translation: Translation,
  { names, holder }: ExistingVolumes,
): Promise<void> {
  const { name, current, parts, signal } = draft;
  const { app, tree } = translation;
  if (holder === undefined || !parts.nodes.isOnline(holder) || !mayCompareFiles(draft)) return;
  const dropped = Object.entries(current?.containers ?? {}).flatMap(([container, { mounts = [] }]) =>
    mounts
      .filter((mount): mount is VolumeMount => mount.type === 'volume' && mount.isFile === true && hasOwnVolume(mount))
      .filter(({ source }) => names.includes(source) && app.spec.volumes?.[source] === undefined)
      .map((mount) => ({ container, ...mount })),
  );
  for (const { container, source: volume, target, subpath = '' } of dropped) {
    const successor = app.spec.containers[container]?.mounts?.find((each) => each.target === target);
    const file = successor && copiedFileOf(translation, successor, names);
    if (file === undefined) continue;
    const own = { volume, path: '.', listing: listingOfFile(subpath, tree.bundle(file)) };
    const other: typeof own = { ...own, listing: { ...own.listing, hashes: [[subpath, OTHER_CONTENT]] } };
    if ((await compare(draft, other, holder, { signal })).sent.length > 0) continue;
    if ((await compare(draft, own, holder, { signal })).settled.length > 0) continue;
    const path = asTyped(translation, file);
    const next =
      successor?.type === 'volume'
        ? advise`To keep the app's version, add \`renamed: {${successor.source}: ${volume}}\` under x-robonet. ${inTerminal(`To start from yours, run \`robonet volume import ${name}/${successor.source} ${path}\` first.`)}`
        : inTerminal(
            `To keep the app's version, copy it over yours with \`robonet app cp ${name} ${container}:${target} ${path}\`. To replace it with yours, run \`robonet volume import ${name}/${volume} ${path}\`. Then run \`robonet app up\`.`,
          );
    throw new Fault(errors.invalidComposeFile, `${name} has changed ${target}, and ${path} lacks those changes`, {
      next,
    });
  }
}

/** Returns the owner's file from which a mount gets its first contents, if any. */
function copiedFileOf({ app, tree }: Translation, mount: ContainerMount, names: readonly string[]): string | undefined {
  if (mount.type === 'volume') return names.includes(mount.source) ? undefined : app.files.get(mount.source);
  if (mount.type === 'files') return app.uploads.find((_, index) => pendingDigest(index) === mount.source)?.path;
  // A private file is a value that is named after its path.
  const key = mount.type === 'text' && typeof mount.content === 'object' && 'key' in mount.content && mount.content.key;
  return typeof key === 'string' && tree.kindOf(key) === 'file' ? key : undefined;
}
