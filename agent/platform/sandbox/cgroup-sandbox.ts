/** Without systemd, puts each command of another sandbox into a control group, whose limits apply to all of its processes together. */
import { ControlGroup, memoryLimits, prepareGroups } from './control-groups.ts';
import type { GroupPlace } from './group-places.ts';
import { SANDBOX_LIMITS as LIMITS } from './limits.ts';
import { memoryOf, type Sandbox } from './sandbox.ts';

const PREFIX = 'robonet-task';

/**
 * Wraps a sandbox so that each command runs in its own control group. `inner` still drops the privileges and stops the
 * processes.
 */
export function cgroupSandbox(inner: Sandbox, places: readonly GroupPlace[]): Sandbox {
  if (places.length === 0) return inner;
  prepareGroups(places, PREFIX);
  return (order) => {
    const group = new ControlGroup(places, PREFIX);
    const confined = inner(order);
    const cleanUp = (): void => {
      // A granted account's processes cannot be found by their user.
      if (order.grant?.user !== undefined) group.signal('SIGKILL');
      confined.cleanUp(group.remove());
    };
    const enter = group.create(
      { ...memoryLimits(memoryOf(order)), 'pids.max': LIMITS.processesMax, 'cpu.weight': 20, 'cpu.shares': 205 },
      cleanUp,
    );
    return { ...confined, argv: [...enter, ...confined.argv], cleanUp };
  };
}
