/** The discovery feature inside the running agent. */
import type { Platform, Service } from '#agent/platform/feature.ts';
import type { PendingProperties } from '#provisioner/discover/mdns/txt.ts';
import { boardsThatWait } from './pending-boards.ts';
import { Presence } from './presence.ts';

export async function start({ node, settings, liveSettings, log, health }: Platform): Promise<Service<'discovery'>> {
  const listeners: (() => void)[] = [];
  let describe = (): PendingProperties | null => null;
  const presence = new Presence({
    node,
    settings,
    log,
    health,
    onEvent: (event) => node.record(event),
    pending: () => describe(),
    onChange: () => {
      for (const listener of listeners) listener();
    },
  });
  await presence.start();
  liveSettings.onChange(/^(?:name|port|interfaces|discovery|peers)$/, () => {
    const applying = health.loop('applying the discovery settings', { graceMs: 0 });
    void applying.run(() =>
      presence.discovery.reconfigure({ chosen: settings.interfaces, multicast: settings.discovery }),
    );
  });
  return {
    provides: {
      presence,
      pendingBoards: (requests) => boardsThatWait(presence.discovery.agents(), requests),
      describePending: (next) => {
        describe = next;
        presence.refreshAdvertisement();
      },
      onChange: (listener) => void listeners.push(listener),
    },
    stop: () => presence.stop(),
  };
}
