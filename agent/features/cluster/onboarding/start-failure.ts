/**
 * If the agent cannot start (a full or broken card, a bad setting), a headless board has nobody to read the error. So it shows the error on the LAN, on its
 * screen and with its LED for a while, and then exits so that the service retries.
 */
import { hostname } from 'node:os';
import { nodeNameOf } from '#agent/platform/config/load-config.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';
import { Discovery } from '#agent/features/cluster/discovery/public/discovery.ts';
import { CardNote } from './face/card-note.ts';
import { StatusDisplay } from './face/face.ts';
import { Light } from './face/light.ts';
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import { readCapabilities } from '#agent/features/cluster/hardware/public/read-capabilities.ts';
import { addressesOf } from './appearance.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';

/** Long enough for a person to scan the LAN, and shorter than the service's start timeout. */
const SHOWN_MS_MAX = 60 * SECOND;

export interface StartFailure {
  readonly error: unknown;
  readonly runDirectory: string;
  readonly facts: string | null;
  readonly log: Log;
  readonly signal: AbortSignal;
}

/** Shows the error until the time is up or the signal aborts. */
export async function showStartFailure({ error, runDirectory, facts, log, signal }: StartFailure): Promise<void> {
  // The title goes first, because "ENOSPC" alone means little to a user.
  const reason = `its agent cannot run: ${isFault(error) ? `${error.title}: ` : ''}${messageOf(error)}`;
  const name = nodeNameOf(hostname());
  const { model, memoryBytes, macs } = await readCapabilities(openFacts(facts), buildIdentity.version);
  const pending = { reason, model, memoryMebibytes: Math.round(memoryBytes / 1024 ** 2), mac: macs[0] ?? null };
  const discovery = new Discovery({
    chosen: [],
    multicast: true,
    missesNobody: () => true,
    onHint: () => undefined,
    onInterfaces: () => face.refresh(),
    log,
  });
  const face = new StatusDisplay({
    runDirectory,
    isAppliance: true,
    light: Light.find(),
    note: new CardNote(log),
    log,
    facts: () => ({
      name,
      fingerprint: '',
      mesh: null,
      reason,
      addresses: addressesOf(discovery.verdicts()),
      conditions: [],
      mood: 'trouble',
    }),
  });
  // There is no identity yet, so the MAC address names the announcement.
  const instance = `rn1${(macs[0] ?? name).replaceAll(':', '')}`;
  discovery.advertise(
    {
      meshTag: null,
      state: 'unjoined',
      name,
      fingerprint: '',
      protocolVersion: 1,
      agentVersion: buildIdentity.version,
      pending,
    },
    instance,
    MESH_PORT,
  );
  await discovery.start();
  face.refresh();
  await new Promise<void>((resolve) => {
    const timer = systemClock.after(SHOWN_MS_MAX, resolve);
    signal.addEventListener(
      'abort',
      () => {
        clearTimeout(timer);
        resolve();
      },
      { once: true },
    );
    if (signal.aborted) resolve();
  });
  face.stop();
  await discovery.stop();
}
