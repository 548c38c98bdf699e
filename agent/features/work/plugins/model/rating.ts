/** A plugin's safety rating, from what it may do and what it has done. */
import type { Behaviour, PluginView, Release } from './schemas.ts';

const WORDS = ['high risk', 'risky', 'use with care', 'limited access', 'low risk', 'fully confined'];

export function ratingOf(
  { manifest: { tier, permissions }, signer }: Release,
  observed: readonly Behaviour[],
): PluginView['rating'] {
  const denied = new Set(observed.flatMap((each) => each.denied));
  const readsData = permissions.read.length + permissions.devices.length + permissions.mesh.length > 0;
  const deductions = [
    [signer === null, 1, 'it is unsigned'],
    [tier === 1, 1, 'it can use all of Node.js and keep files'],
    [readsData, 1, 'it can read files, devices or mesh data'],
    [permissions.http.length > 0, 1, 'it can send data over the network'],
    [permissions.skills.length > 0, 1, 'it can run other skills'],
    [observed.some(({ crashes }) => crashes > 0), 1, 'it has crashed'],
    [denied.size > 0, 2, `it tried something that it never declared: ${[...denied][0] ?? ''}`],
  ] as const;
  const applied = deductions.filter(([applies]) => applies);
  const score = Math.max(1, WORDS.length - applied.reduce((sum, [, points]) => sum + points, 0));
  return {
    score,
    text: WORDS[score - 1] ?? '',
    reasons: applied.map(([, points, why]) => `-${String(points)}: ${why}`),
  };
}
