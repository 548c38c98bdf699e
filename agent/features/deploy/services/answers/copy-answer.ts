/** Answers whether another node has a copy of an app's data. */
import { volumeTitle } from '../public/volume-names.ts';
import { hasCopy } from '#agent/features/deploy/volumes/public/has-copy.ts';
import { describeCopies } from '#agent/features/deploy/volumes/public/describe-copies.ts';
import { sentenceOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import { writtenPathsOf } from '../public/host-data.ts';
import type { ServiceView } from '../public/schemas.ts';

export async function copyAnswer({ name, spec }: ServiceView, api: ApiCaller): Promise<Answer> {
  const volumes = Object.keys(spec.volumes ?? {}).length === 0 ? [] : await api.call('volumes.list', { volume: name });
  const folders = writtenPathsOf(spec);
  if (volumes.length + folders.length === 0)
    return { text: `No. ${name} has no volume, so the mesh copies no data that it writes.` };
  const copied = volumes.filter(hasCopy).length;
  const isWhole = copied === volumes.length + folders.length;
  const partly = copied > 0 ? 'Only in part.' : 'No.';
  const ofVolumes = volumes.map((volume) => {
    const copies = volume.copies.length === 0 ? 'no other node has a copy' : `copies: ${describeCopies(volume)}`;
    return sentenceOf(`the ${volumeTitle(volume.name)} of ${name} is on ${volume.holder}; ${copies}`);
  });
  const ofFolders = folders.map((path) => `No other node has a copy of its folder ${path}.`);
  return { text: [isWhole ? 'Yes.' : partly, ...ofVolumes, ...ofFolders].join(' ') };
}
