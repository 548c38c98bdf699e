/** Answers whether another node has a copy of an app's data. */
import { volumeTitle } from '../public/volume-names.ts';
import { hasCopy } from '#agent/features/deploy/volumes/public/has-copy.ts';
import { describeCopies } from '#agent/features/deploy/volumes/public/describe-copies.ts';
import type { VolumeView } from '#agent/features/deploy/volumes/public/schemas.ts';
import { listOf, sentenceOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import { writtenPathsOf } from '../public/host-data.ts';
import type { ServiceView } from '../public/schemas.ts';

const hasVolumes = ({ spec }: ServiceView): boolean => Object.keys(spec.volumes ?? {}).length > 0;

/** Returns how much of an app's data has a copy. Its folders outside volumes never have one. */
function extentOf({ spec }: ServiceView, volumes: readonly VolumeView[]): 'no data' | 'whole' | 'part' | 'none' {
  const total = volumes.length + writtenPathsOf(spec).length;
  const copied = volumes.filter(hasCopy).length;
  if (total === 0) return 'no data';
  if (copied === total) return 'whole';
  return copied > 0 ? 'part' : 'none';
}

/** With `node`, the first word of the answer is about the copies on that node only. */
export async function copyAnswer(app: ServiceView, api: ApiCaller, node?: string): Promise<Answer> {
  const { name, spec } = app;
  const volumes = hasVolumes(app) ? await api.call('volumes.list', { volume: name }) : [];
  const asked = volumes.map((volume) => ({
    ...volume,
    copies: volume.copies.filter((copy) => copy.node === (node ?? copy.node)),
  }));
  const extent = extentOf(app, asked);
  if (extent === 'no data') return { text: `No. ${name} has no volume, so the mesh copies no data that it writes.` };
  const isOriginal = volumes.some(({ holder }) => holder === node);
  const verdict = isOriginal
    ? `${node} has the original.`
    : { whole: 'Yes.', part: 'Only in part.', none: 'No.' }[extent];
  const ofVolumes = volumes.map((volume) => {
    const copies = volume.copies.length === 0 ? 'no other node has a copy' : `copies: ${describeCopies(volume)}`;
    return sentenceOf(`the ${volumeTitle(volume.name)} of ${name} is on ${volume.holder}; ${copies}`);
  });
  const ofFolders = writtenPathsOf(spec).map((path) => `No other node has a copy of its folder ${path}.`);
  return { text: [verdict, ...ofVolumes, ...ofFolders].join(' ') };
}

export async function copiesAnswer(apps: readonly ServiceView[], api: ApiCaller): Promise<Answer> {
  const extents = await Array.fromAsync(apps, async (app) =>
    extentOf(app, hasVolumes(app) ? await api.call('volumes.list', { volume: app.name }) : []),
  );
  const groups = [
    ['none', 'Without a copy'],
    ['part', 'Copied only in part'],
    ['whole', 'With a copy on another node'],
  ] as const;
  const sentences = groups.flatMap(([extent, label]) => {
    const names = apps.filter((_, index) => extents[index] === extent).map(({ name }) => name);
    return names.length === 0 ? [] : [`${label}: ${listOf(names)}.`];
  });
  return { text: sentences.join(' ') || 'No app has a volume, so the mesh copies no data.' };
}
