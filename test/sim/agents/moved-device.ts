/** An owner who has moved a device away from an unreachable node, and answers the question of `status`. */
import type { World } from './world.ts';

/** Takes the offered step, unless it needs the node to be switched off. False if none is offered in time, or it fails. */
export function confirmMovedDevice(world: World, withinMs = 45_000): Promise<boolean> {
  const confirm = async (): Promise<boolean> => {
    const { problems = [] } =
      (await world
        .terminal()
        ?.api('status.checked')
        .catch(() => undefined)) ?? {};
    const [step] = problems.find(({ code }) => code === 'VOLUME_DEVICE_APPEARED')?.remedies ?? [];
    if (step === undefined || step.assumesOff.length > 0) return false;
    return (await world.robonet(`${step.command.replace('robonet ', '')} --yes`)).code === 0;
  };
  return world.until(confirm, withinMs, 1_000);
}
