/**
 * Describes the writes that a restore sets aside. For an abandoned snapshot, those begin at the failover or undone
 * update, not at the snapshot's date.
 */
export function describeSetAside(service: string, isAbandoned: boolean | undefined): string {
  const since = isAbandoned === true ? 'the failover or undone update that left that snapshot behind' : 'then';
  return `everything that ${service} has written since ${since}`;
}
