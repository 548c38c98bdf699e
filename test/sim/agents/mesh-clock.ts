/** The clock of a mesh node. Its monotonic time leaves out skips, because no heartbeat is sent during one. */
import { type DriverClock, JumpDetector } from '#mesh/driver/clock.ts';
import { skippedMs, wallNow, withoutSkips } from './os/time.ts';

export const meshClock: DriverClock = {
  rate: 1,
  now: () => ({ mono: withoutSkips.performance.now(), wall: wallNow() }),
  realDelay: (span) => span,
};

const skippedAtLastLook = new WeakMap<JumpDetector, number>();
const { look } = JumpDetector.prototype;

// A skip would otherwise look like a step of the wall clock, which restarts the node. A real step still does.
JumpDetector.prototype.look = function (now) {
  const skippedSince = skippedMs() - (skippedAtLastLook.get(this) ?? skippedMs());
  skippedAtLastLook.set(this, skippedMs());
  return look.call(this, now) - skippedSince;
};
