/** A Raspberry Pi's clock, which has no battery. */
import { uptime } from 'node:os';
import type { SystemTime } from '#agent/features/maintenance/time/port.ts';
import type { FakeHost } from './host.ts';

type Host = FakeHost & { wallOffsetMs: number; readonly bootedAt: number };

export class FakeTime {
  hasServer = true;
  isContainer = false;
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  connect(): SystemTime {
    const host = this.#host;
    return {
      control: () => (this.isContainer ? 'none' : 'follows'),
      boot: () => ({ id: String(host.bootedAt), uptimeMs: uptime() * 1_000 }),
      hasServer: async () => this.hasServer,
      hasBattery: () => false,
      set: (bootedAt) =>
        host.call('time.set', 50, () => {
          host.wallOffsetMs += Math.round(bootedAt + uptime() * 1_000 - Date.now());
        }),
    };
  }
}
