/** For tests in which two members must not meet, although a third reaches both. */
import { onTestFinished, vi } from 'vitest';
import { RelayServer } from '#mesh/node/relay/relay-server.ts';

/** Until the test ends, no member relays. */
export function withoutRelays(): void {
  const spy = vi.spyOn(RelayServer.prototype, 'onMessage').mockReturnValue();
  onTestFinished(() => spy.mockRestore());
}
