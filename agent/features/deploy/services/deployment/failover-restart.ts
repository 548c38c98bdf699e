/** Adds the restart that an app needs when a change first allows its failover, because it runs without the sync gate. */
import { mainSiteSize, mayHaveCompleteStandby } from '#agent/features/deploy/volumes/public/gating.ts';
import { followedDevicesOf } from '../placement/devices.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import type { Draft } from './draft.ts';

export function withRestartForFailover(draft: Draft, spec: ServiceSpec): ServiceSpec {
  const { name, current, parts } = draft;
  const isRunningOnVolumes = (each: ServiceSpec): boolean =>
    each.replicas > 0 && !isGlobal(each) && Object.keys(each.volumes ?? {}).length > 0;
  const mayFailOver = (each: ServiceSpec): boolean =>
    mayHaveCompleteStandby({
      members: mainSiteSize(parts.platform.members.list()),
      hasLocalVolume: Object.values(each.volumes ?? {}).some(({ copies }) => copies === 1),
      on: each.on,
      isManual: each.failover === 'manual',
      acceptsLoss: each.failover === 'always',
      devices: followedDevicesOf(each),
    });
  if (current === undefined || ![current, spec].every(isRunningOnVolumes)) return spec;
  if (mayFailOver(current) || !mayFailOver(spec)) return spec;
  const text = `${name} restarts, so that a failover can keep what it saves.`;
  draft.effects.push({ kind: 'restart', level: 'notice', subject: name, text });
  return { ...spec, generation: parts.records.find(name).revision };
}
