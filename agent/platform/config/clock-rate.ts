/**
 * Throws if `clock_rate` is not 1 outside a lab mesh, because a node with an accelerated clock would gain trust faster.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import type { Settings } from './settings.ts';

export function checkClockRate(settings: Settings, { mesh }: StatusView): void {
  if (settings.clock_rate === 1 || mesh === null || mesh.trustProfile === 'lab') return;
  throw new Fault(
    ERROR_CODE.clockRateSettingRefused,
    `clock_rate is ${String(settings.clock_rate)}, but the trust profile of ${mesh.name} is ${mesh.trustProfile}`,
  );
}
