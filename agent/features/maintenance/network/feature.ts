/** A node's address and Wi-Fi networks (docs/internals/network-and-time.md). */
import { existsSync, readFileSync } from 'node:fs';
import type { Feature, Platform } from '#agent/platform/feature.ts';
import { hasApplianceNetwork, isAppliance } from '#agent/platform/host/appliance.ts';
import { commands } from './commands.ts';
import { fixedLinks } from './fixed-links.ts';
import { NETWORK_LIMITS } from './model/limits.ts';
import type { Recovery } from './recovery/recovery.ts';

const RADIO_STATE = '/sys/class/net/wlan0/operstate';
const CHECK_MS = 60_000;
/** The interval at which the radio is tuned again, because a reloaded driver turns power saving back on. */
const RETUNE_MS = 3_600_000;

export const network: Feature = {
  name: 'network',
  requires: ['approvals', 'changes', 'holds', 'operations', 'secrets', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  panels: () => import('./panels.ts'),
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  background: (platform, wake) => {
    if (fixedLinks(platform.state).length > 0) wake();
    if (!hasApplianceNetwork(platform.stateDirectory)) return undefined;
    let recovery: Recovery | undefined;
    platform.loop('keeping the network connected', { every: NETWORK_LIMITS.gatewayCheckMs }, async () => {
      recovery ??= (await import('./recovery/start.ts')).startRecovery(platform);
      await recovery.check();
    });
    if (isAppliance(platform.stateDirectory)) keepRadioTuned(platform);
    return undefined;
  },
  backup: 'network settings belong to one machine',
};

/** Tunes the radio hourly, and whenever it has connected or disconnected. */
function keepRadioTuned({ loop, machine, clock }: Platform): void {
  let dueAt = 0;
  let tunedIn: string | undefined;
  loop('turning off Wi-Fi power saving', { every: CHECK_MS, severity: 'notice' }, async () => {
    if (!existsSync(RADIO_STATE)) return;
    const radioState = readFileSync(RADIO_STATE, 'utf8') === 'up\n' ? 'connected' : 'disconnected';
    if (clock.mono() < dueAt && radioState === tunedIn) return;
    await machine.use((await import('./port.ts')).NETWORK).tuneRadio();
    tunedIn = radioState;
    dueAt = clock.mono() + RETUNE_MS;
  });
}
