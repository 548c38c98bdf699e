/** Describes a machine that waits to join: the reason, the next step, and which machine it is. */
import { formatBytes } from '#core/terminal/size.ts';
import type { AgentProperties, PendingProperties } from './mdns/txt.ts';

/**
 * Describes a waiting machine in one line, such as "seed error, line 7: …; Raspberry Pi 4 Model B, 3.7 GiB, dc:a6:32:…,
 * its screen shows ABCD-…".
 */
export function pendingWords({ state, fingerprint, pending }: AgentProperties): string {
  const lobby = state === 'lobby' ? [`waits for approval: robonet approve ${fingerprint}`] : [];
  const why = pending?.reason === null || pending === null ? [] : [pending.reason];
  const machine = [
    ...machineWords(pending),
    ...(state === 'lobby' || fingerprint === '' ? [] : [`its screen shows ${fingerprint}`]),
  ];
  return [...lobby, ...why, ...(machine.length === 0 ? [] : [machine.join(', ')])].join('; ');
}

/** Returns a waiting machine's model, memory size and MAC address, as far as it announces them. */
export function machineWords(pending: PendingProperties | null): readonly string[] {
  if (pending === null) return [];
  const { model, memoryMebibytes, mac } = pending;
  return [model, memoryMebibytes === null ? null : formatBytes(memoryMebibytes * 1024 ** 2), mac].filter(
    (text) => text !== null,
  );
}
