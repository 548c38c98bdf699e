/** A global service has a set of volumes on each node, named `SERVICE@NODE`. Other sets have their service's name. */

/**
 * Returns the name of a global service's volume set on a node. Dots become underscores, because a dot ends the name in
 * the set's folder.
 */
export const nodeSetName = (service: string, node: string): string => `${service}@${node.replaceAll('.', '_')}`;
export const isNodeSet = (set: string): boolean => set.includes('@');
export const serviceOfSet = (set: string): string => set.replace(/@.*/, '');

/** Whether `reference` names the set or its service. */
export const namesSet = (reference: string, set: string): boolean => [set, serviceOfSet(set)].includes(reference);
