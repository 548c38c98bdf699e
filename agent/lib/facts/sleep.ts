import type { FactsRoot } from './facts-root.ts';

const SUPPLIES = '/sys/class/power_supply';
/** SMBIOS chassis types: portable, laptop, notebook, sub notebook, tablet, convertible and detachable. */
const PORTABLE_CHASSIS = ['8', '9', '10', '14', '30', '31', '32'];

/**
 * Whether the machine is a laptop: it has been suspended since it booted, or has a battery and a laptop's chassis or lid.
 * Robots and UPS boards have batteries too, and a laptop without its battery is someone's server.
 */
export function sleeps(root: FactsRoot): boolean {
  const hasLaptopCase =
    PORTABLE_CHASSIS.includes(root.text('/sys/class/dmi/id/chassis_type') ?? '') ||
    root.exists('/proc/acpi/button/lid');
  return hasSlept(root) || (hasLaptopCase && hasBattery(root));
}

/** Whether the machine has a battery. Batteries of mice and keyboards have the scope `Device`, and do not count. */
export function hasBattery(root: FactsRoot): boolean {
  return root
    .list(SUPPLIES)
    .some(
      (name) =>
        root.text(`${SUPPLIES}/${name}/type`) === 'Battery' && root.text(`${SUPPLIES}/${name}/scope`) !== 'Device',
    );
}

export function hasSlept(root: FactsRoot): boolean {
  return Number(root.text('/sys/power/suspend_stats/success')) > 0;
}
