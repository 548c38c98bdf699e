/** The files of a signed release, for other features. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Releases } from '#agent/features/cluster/onboarding/public/releases.ts';
import { draftRollout } from './checks.ts';
import { knownUrl } from './requests.ts';
import { readFile } from './source.ts';

export function releaseFiles(platform: Platform): Releases {
  const { api } = platform;
  return {
    knownUrl: () => knownUrl(platform),
    files: async (url, signal) => (await draftRollout({ api, source: { url }, signal })).manifest.files,
    read: (url, { file, bytes }, offset, signal) =>
      readFile({ api, source: { url }, signal }, file, offset, bytes - offset),
  };
}
