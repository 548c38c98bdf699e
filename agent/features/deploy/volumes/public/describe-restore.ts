/** What a restore sets aside. The date of an abandoned snapshot does not tell that. */
export function describeSetAside(service: string, isAbandoned: boolean | undefined): string {
  const since = isAbandoned === true ? 'the failover or undone update that left that snapshot behind' : 'then';
  return `everything that ${service} has written since ${since}`;
}
