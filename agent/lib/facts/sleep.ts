import type { FactsRoot } from './facts-root.ts';

const SUPPLIES = '/sys/class/power_supply';

/** Whether the machine has a system battery, or has been suspended since it booted. Batteries of mice and keyboards have the scope `Device`. */
export function sleeps(root: FactsRoot): boolean {
  const hasBattery = root
    .list(SUPPLIES)
    .some(
      (name) =>
        root.text(`${SUPPLIES}/${name}/type`) === 'Battery' && root.text(`${SUPPLIES}/${name}/scope`) !== 'Device',
    );
  return hasBattery || hasSlept(root);
}

export function hasSlept(root: FactsRoot): boolean {
  return Number(root.text('/sys/power/suspend_stats/success')) > 0;
}
