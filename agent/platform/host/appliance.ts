/** Which machines the agent may administer. */
import { existsSync, readFileSync } from 'node:fs';
import { STATE_DIRECTORY } from './paths.ts';

const MODEL = '/proc/device-tree/model';

/**
 * Whether this agent is the machine's systemd service. False if it uses another state folder or runs without systemd,
 * as in a test or in Docker.
 */
export function isSystemAgent(stateDirectory: string): boolean {
  return stateDirectory === STATE_DIRECTORY && existsSync('/run/systemd/system');
}

/** Whether this is the system agent outside a container. A container shares its clock and its drivers with its host. */
export function ownsKernel(stateDirectory: string): boolean {
  return isSystemAgent(stateDirectory) && !existsSync('/run/systemd/container');
}

/**
 * Whether the agent administers a roboNet system image or a Raspberry Pi. On other machines, it changes the system only
 * when an admin asks.
 */
export function isAppliance(stateDirectory: string): boolean {
  return ownsKernel(stateDirectory) && isApplianceSystem();
}

/** Like `isAppliance`, but also true in a container, because a container has its own network. */
export function hasApplianceNetwork(stateDirectory: string): boolean {
  return isSystemAgent(stateDirectory) && isApplianceSystem();
}

function isApplianceSystem(): boolean {
  if (existsSync('/etc/systemd/system/robonet-seed.service') || existsSync('/etc/rpi-issue')) return true;
  return existsSync(MODEL) && readFileSync(MODEL, 'utf8').startsWith('Raspberry Pi');
}
