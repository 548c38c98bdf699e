/** A node's address and Wi-Fi networks (docs/internals/network-and-time.md). */
import { existsSync, readFileSync } from 'node:fs';
import type { Feature } from '#agent/platform/feature.ts';
import { isAppliance } from '#agent/platform/host/appliance.ts';
import { commands } from './commands.ts';
import { fixedLinks } from './fixed-links.ts';

const CHECK_MS = 60_000;
/** A driver that is loaded again turns power saving back on. */
const RETUNE_MS = 3_600_000;

export const network: Feature = {
  name: 'network',
  requires: ['approvals', 'operations', 'secrets', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  panels: () => import('./panels.ts'),
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  background: ({ loop, machine, clock, state, stateDirectory }, wake) => {
    if (fixedLinks(state).length > 0) wake();
    if (!isAppliance(stateDirectory)) return undefined;
    let dueAt = 0;
    loop('turning off Wi-Fi power saving', { every: CHECK_MS, severity: 'notice' }, async () => {
      if (clock.mono() < dueAt || !isWifiUp()) return;
      await machine.use((await import('./port.ts')).NETWORK).tuneRadio();
      dueAt = clock.mono() + RETUNE_MS;
    });
    return undefined;
  },
  backup: 'network settings belong to one machine',
};

function isWifiUp(): boolean {
  const path = '/sys/class/net/wlan0/operstate';
  return existsSync(path) && readFileSync(path, 'utf8') === 'up\n';
}
