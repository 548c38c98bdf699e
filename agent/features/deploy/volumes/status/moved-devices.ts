/** The question whether an app should follow its devices away from a node that cannot be reached. */
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { advise } from '#core/errors/advice.ts';
import type { VolumeSet } from '../public/records.ts';
import { nameOf, type Parts } from '../sets/parts.ts';
import { rescue } from './advice.ts';

/**
 * Returns the question if the node `other` has devices with the names of the service's. `newest` names the standby with
 * the newest usable copy.
 */
export function movedDevicesProblem(
  parts: Parts,
  service: string,
  record: VolumeSet,
  { other, newest }: Record<'newest' | 'other', string | undefined>,
): Problem | undefined {
  const step = newest === undefined ? undefined : rescue(parts, service, record, newest);
  if (other === undefined || step === undefined) return undefined;
  const holder = nameOf(parts, record.holder);
  const name = nameOf(parts, other);
  const devices = (parts.plans.get(service)?.devices ?? []).join(' and ');
  return {
    code: 'VOLUME_DEVICE_APPEARED',
    severity: 'critical',
    subject: service,
    service,
    isUnreachable: true,
    explains: [fact('storing', service)],
    text: `${name} now has ${devices}, which service ${service} used on ${holder}. That may be a second device of the same name, because ${holder} cannot be reached`,
    plain: {
      headline: `Did you move the device of ${service} from ${holder} to ${name}? ${holder} cannot be reached`,
      data: `If ${holder} still has its own device, the app may be running there, and must not start a second time.`,
      step: `If you moved it, go on without ${holder}. Otherwise bring ${holder} back.`,
    },
    ...advise`If ${holder} still has its own, bring ${holder} back. Only if you have moved the device, ${step}.`,
  };
}
