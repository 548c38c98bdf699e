/** The problem of volumes that their holder has lost, and that have no standby and no known backup. */
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise } from '#core/errors/advice.ts';
import { removalOf } from '../public/remedies.ts';
import type { Parts } from '../sets/parts.ts';
import { roleFor } from './advice.ts';

/** No service starts on empty volumes by itself. The owner removes the service first, and then its volumes. */
export function lostVolumesProblem(parts: Parts, service: string, cause: string): Problem {
  const { aid, name } = parts.platform.members.self();
  const common = {
    code: 'VOLUME_UNAVAILABLE',
    subject: service,
    explains: [fact('storing', service)],
    dependsOn: [fact('disk', aid)],
  };
  const reconnect = `If you still have the disk that held them, connect it to ${name}.`;
  const data = 'No other node has a copy, and no backup is known.';
  if (parts.plans.get(service)?.use === 'removed') {
    const advice = advise`${reconnect} Otherwise run ${removalOf(service)}, and install ${service} again with empty volumes.`;
    const plain = { headline: `${name} has lost the volumes of the removed app ${service}`, data, step: reconnect };
    return {
      ...common,
      severity: 'warning',
      text: `the volumes of the removed service ${service} are lost`,
      plain,
      ...advice,
    };
  }
  const removal = remedy('discards', `service stop ${service}`, ['services.stop', { name: service }], {
    role: roleFor(parts, [service]),
  });
  const step = `${reconnect} To start again without that data, first remove ${service}.`;
  return {
    ...common,
    severity: 'critical',
    service,
    text: `the volumes of ${service} are unavailable: ${cause}`,
    summary: 'the volumes are unavailable',
    spare: { kind: 'none' },
    plain: { headline: `${name} has lost the volumes of ${service}`, step },
    ...advise`${reconnect} To start again without that data, first run ${removal}.`,
  };
}
