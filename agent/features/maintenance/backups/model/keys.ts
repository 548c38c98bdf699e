/** The names that are needed before the feature is loaded. */
import { hash } from 'node:crypto';

/**
 * The key prefix of the service definitions. Backups watch it to learn which services exist, without starting the
 * services feature.
 */
export const SERVICE_DEFINITIONS = 'services/trusted/definitions/';
export const SCHEDULES = 'approved/schedules/';
export const RECOVERY_KEY = 'approved/recovery-key';
export const INHERITANCE = 'approved/inheritance';
/** The host of a remote target for which no node was chosen. No node can have this name. */
export const ANY_NODE = 'any node';
/** The reason given for a schedule that has ended because its node was removed or has left. */
export const NODE_GONE = 'its node is no longer a member';

/** Returns the name of the secret that holds a remote target's credentials. */
export const secretOf = (address: string): string => `backup.${hash('sha256', address).slice(0, 12)}`;
