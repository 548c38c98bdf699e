/** The hosts that lead to the web page beside its published name. */
import { hash } from 'node:crypto';
import { isIPv4 } from 'node:net';
import { inNetworks } from '#core/node/own-interfaces.ts';
import { PRIVATE_NETWORKS } from './https.ts';

/**
 * The host name for setting up a new machine. One unclaimed machine at a time answers for it, and while there is none,
 * a mesh does.
 */
export const SETUP_HOST = 'robonet.local';

/**
 * Returns the host name of the web page on one particular node. It is longer than a published name may be, so no app
 * can get it.
 */
export const directHostOf = (node: string): string => `page-${hash('sha256', node).slice(0, 48)}.local`;

export const isPrivateAddress = (host: string): boolean => isIPv4(host) && inNetworks(PRIVATE_NETWORKS)(host);
