/** The state of a service, as people read it in lists, sentences and on the web page. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { ServiceView } from './view.ts';

/** The API calls a service that wants and has no replica healthy, although nothing runs. */
export function stateWord({ state, spec, replicas }: ServiceView): string {
  if (spec.replicas > 0 || replicas.length > 0) return state;
  return spec.containers === undefined ? 'scaled to 0' : 'stopped';
}

/** A stopped service is in no list and on no node. */
export async function stoppedServices(api: ApiCaller): Promise<readonly string[]> {
  const latest = new Map((await api.call('services.history', {})).map(({ name, action }) => [name, action]));
  return [...latest].filter(([, action]) => action === 'stopped').map(([name]) => name);
}
