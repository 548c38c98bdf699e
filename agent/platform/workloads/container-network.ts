/** A service's network, which shell/network.sh creates and removes. Pure. */
import { hash } from 'node:crypto';
import { DYNAMIC_UIDS } from '../sandbox/accounts.ts';
import { CONTAINER_FACTS, shellVariables } from './container-arguments.ts';
import { SUBPATHS } from './container-mounts.ts';
import { CONTAINER_DATA, UNGATED_DATA, VIRTUAL_RANGE } from './containers.ts';
import { DNS_FUNCTIONS, KEEP_FUNCTIONS, NETWORK_FUNCTIONS } from './shell/scripts.ts';

/** Where Podman keeps each network, as NAME.json. */
export const NETWORKS_FOLDER = '/etc/containers/networks';

export const tableOf = (service: string): string => `inet robonet_${service.replaceAll('-', '_')}`;

/** The table that separates the ports of the service's bridge. */
export const bridgeTableOf = (service: string): string => tableOf(service).replace('inet', 'bridge');

/** Returns a positive 31-bit number that stands for a name in the kernel, as a conntrack mark or an interface group. */
export const kernelIdOf = (name: string): string => String((hash('sha256', name, 'buffer').readUInt32BE() >>> 1) | 1);

/** The table of `OutsideTraffic`, which exists only during an update. A service's name has no dot. */
export const trafficTableOf = (service: string): string => `${tableOf(service)}.traffic`;

/** The table with which `OutsideTraffic` sees the traffic between the service's containers. */
export const bridgeTrafficTableOf = (service: string): string => trafficTableOf(service).replace('inet', 'bridge');

/** The service that a file in `NETWORKS_FOLDER` belongs to. */
export const serviceOfNetwork = (file: string): string | undefined =>
  /^robonet-([a-z\d-]+)\.[\da-f]{8}\.json$/.exec(file)?.[1];

/** Whether a container failed to start because an interrupted start or stop left its address or interface behind. */
export const isNetworkDamaged = (failure: string): boolean => /IPAM error|netavark|network not found/i.test(failure);

/** Whether a killed start has left the container's address reserved. A new network never has this fault. */
export const isAddressLeaked = (failure: string): boolean => /IPAM error.*already allocated/i.test(failure);

/** The functions of shell/network.sh for this service, followed by `rest`. */
export function networkScript(service: string, rest: string): string {
  const variables = shellVariables({
    SERVICE: service,
    TABLE: tableOf(service),
    BRIDGE_TABLE: bridgeTableOf(service),
    MARK: kernelIdOf(service),
    VIRTUAL_RANGE,
    TRAFFIC_TABLE: trafficTableOf(service),
    BRIDGE_TRAFFIC_TABLE: bridgeTrafficTableOf(service),
    SANDBOX_UIDS: `${String(DYNAMIC_UIDS.first)}-${String(DYNAMIC_UIDS.last)}`,
    NETWORKS_FOLDER,
    CONTAINER_FACTS,
    CONTAINER_DATA,
    UNGATED_DATA,
    SUBPATHS,
  });
  return variables + DNS_FUNCTIONS + KEEP_FUNCTIONS + NETWORK_FUNCTIONS + rest;
}
