/** What `status` reports about this machine's hardware interfaces. */
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { needsReboot, STATES } from './public/change.ts';
import { TITLES } from './public/names.ts';
import type { BoardInterface } from './public/schemas.ts';

export function problemsOf(
  platform: Platform,
  interfaces: readonly BoardInterface[],
  bridges: readonly string[],
): readonly Problem[] {
  const pending = interfaces.filter(needsReboot);
  if (pending.length > 0) return [pendingReboot(platform.members.self().name, pending)];
  return bridges.flatMap((bridge) => unreliableBridge(platform, bridge));
}

function pendingReboot(node: string, pending: readonly BoardInterface[]): Problem {
  const reboot = remedy('repairs', `reboot --on ${node}`, ['act', { action: 'reboot', on: [node] }], {
    role: 'admin-key',
  });
  return {
    code: 'INTERFACE_NEEDS_REBOOT',
    severity: 'notice',
    text: pending.map(({ name, state }) => `${TITLES[name]} is ${STATES[state]}`).join(', and '),
    ...advise`Run ${reboot}.`,
  };
}

function unreliableBridge(platform: Platform, bridge: string): readonly Problem[] {
  const code = 'USB_BRIDGE_UNRELIABLE';
  const { name } = platform.members.self();
  const risk = `${name} ${bridge}`;
  if (acceptedRisks(platform, code).includes(risk)) return [];
  const request = { name: 'board.change', input: { enable: [], disable: ['uas'] }, nodes: [name] };
  const disable = remedy('repairs', `node interfaces ${name} --disable uas`, ['approvals.request', request], {
    role: 'admin-key',
  });
  return [
    {
      code,
      severity: 'notice',
      subject: bridge,
      risks: [risk],
      text: `its USB disk's adapter (${bridge}) can hang a Raspberry Pi 4 while it uses UAS`,
      ...advise`Turn UAS off with ${disable}, which makes the disk slower, or keep it with ${acceptance(code)}.`,
    },
  ];
}
