/** The problems of apps that come from Docker. */
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import type { Entry } from '#mesh/store/types.ts';
import { isSelected } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { describeNodeAddress, moveAgainAdvice } from '../public/addresses.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Definition } from '../records/records.ts';

const CODE = 'SERVICE_ADDRESS_CHANGED';

/** Warns while an app waits for its data from Docker, because it stays down if the command that moves it has ended. */
export function unfinishedMove({ key: name, value }: Entry<Definition>): readonly Problem[] {
  if (value.movingIn === undefined) return [];
  const text = `${name} has not finished moving in from Docker, and does not run in the mesh yet`;
  const next = `If the command that moves it has ended, ${moveAgainAdvice(name)}`;
  return [{ code: 'SERVICE_MOVING_IN', severity: 'warning', subject: name, text, next }];
}

/**
 * Warns if an app that moved in from Docker has left that node, as by a failover, and the node is online. The app is
 * healthy, but its clients still use the node's address.
 */
export function leftDockerAddress(
  { platform, records, nodes }: Parts,
  name: string,
  spec: ServiceSpec,
): readonly Problem[] {
  const home = nodes.find(records.deploymentsOf(name).dockerNode ?? '');
  if (home === undefined || !nodes.isOnline(home.aid) || !isSelected(home, spec)) return [];
  const [replica] = nodes.replicasOf(name);
  const address = describeNodeAddress(spec, home);
  const isAccepted = acceptedRisks(platform, CODE).includes(name);
  if (replica === undefined || replica.node === home.aid || address === undefined || isAccepted) return [];
  const text = `${name} runs on ${nodes.nameOf(replica.node)}, so clients do not reach it at ${address}, as they did under Docker`;
  const only = { name, to: home.name };
  const back = remedy('repairs', `app move ${name} ${home.name}`, ['services.spread', { only }], { role: 'admin-key' });
  const advice = advise`Run ${back}, or give it a floating address. If no client uses that address, run ${acceptance(CODE)}.`;
  return [{ code: CODE, severity: 'warning', subject: name, text, risks: [name], ...advice }];
}
