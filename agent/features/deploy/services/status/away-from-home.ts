/** Reports an app that is away from its home. It is healthy, but its clients use the address of a node that lacks it. */
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import { TASKS_OFF } from '#agent/platform/workloads/eligibility.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { type Advice, advise } from '#core/errors/advice.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Absence } from '../placement/home.ts';
import { describeNodeAddress } from '../public/addresses.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Definition } from '../records/records.ts';

const CODE = 'SERVICE_ADDRESS_CHANGED';

const moveOf = (effect: Remedy['effect'], name: string, to: string): Remedy =>
  remedy(effect, `app move ${name} ${to}`, ['services.spread', { only: { name, to } }], { role: 'admin-key' });

export class AwayFromHome {
  readonly #parts: Parts;
  /** By app, the monotonic time since which it has been away for its present reason. */
  #since = new Map<string, { readonly absence: Absence; readonly at: number }>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  problems(entries: readonly Entry<Definition>[]): readonly Problem[] {
    const { platform, records, nodes } = this.#parts;
    const earlier = this.#since;
    this.#since = new Map();
    return entries.flatMap(({ key: name, value: { spec } }): Problem[] => {
      const { node = '', absence } = records.placementOf(name).home ?? {};
      if (absence === undefined) return [];
      const home = nodes.find(node);
      const host = nodes.replicasOf(name)[0]?.node;
      if (home === undefined || host === undefined || host === node) return [];
      const now = platform.clock.now().mono;
      const last = earlier.get(name);
      const at = last?.absence === absence ? last.at : now;
      this.#since.set(name, { absence, at });
      const severity = severityOf(absence, now - at);
      if (severity === undefined || acceptedRisks(platform, CODE).includes(name)) return [];
      const hostName = nodes.nameOf(host);
      const why =
        severity === 'notice' ? `It returns to ${home.name} shortly` : this.#reasonOf(absence, name, spec, home);
      const text = `${name} runs on ${hostName}, so ${this.#lossOf(name, spec, home)}. ${why}`;
      const advice =
        severity === 'notice' ? advise`Nothing needs to be done.` : adviceOf(absence, name, home.name, hostName);
      const dependsOn = [fact('online', home.aid)];
      return [{ code: CODE, severity, subject: name, service: name, text, risks: [name], dependsOn, ...advice }];
    });
  }

  #lossOf(name: string, spec: ServiceSpec, home: NodeView): string {
    const address = describeNodeAddress(spec, home);
    const hasFolders = this.#parts.records.deploymentsOf(name).folderNode === home.aid;
    const losses = [
      ...(address === undefined ? [] : [`clients do not reach it at ${address}`]),
      ...(hasFolders ? [`its live folders on ${home.name} are closed`] : []),
    ];
    return losses.join(', and ') || `programs on ${home.name} do not reach it at 127.0.0.1`;
  }

  #reasonOf(absence: Absence, name: string, spec: ServiceSpec, home: NodeView): string {
    switch (absence) {
      case 'ready':
      case 'settling': {
        const group = this.#parts.layouts.groupOf(name);
        const isKept = group !== undefined && (group.anchor !== name || !group.nodes.includes(home.aid));
        if (isKept) return `It stays with the other apps that have the address ${group.address}`;
        return 'Its return waits for a hold, an update or the copy of its volumes';
      }
      case 'offline':
        return `It returns when ${home.name} is back`;
      case 'drained':
        return `It returns when ${home.name} is in service again`;
      case 'unsteady':
        return `It returns later, because ${home.name} has been offline or in a critical condition more than once within a day`;
      case 'unfit': {
        const obstacles = this.#parts.nodes.obstacles(home, name, spec).join(', ');
        return `It cannot return to ${home.name}: ${obstacles || `it does not respond, or ${TASKS_OFF}`}`;
      }
      case 'crashed':
        return `It does not return by itself, because it crashed on ${home.name}`;
      case 'disk-failed':
        return `It does not return by itself, because the disk of ${home.name} has failed`;
      case 'has-data':
        return 'It cannot return, because it now has data outside a volume';
    }
  }
}

/** Returns undefined while the node's own problem says enough. Anything above a notice makes `status` fail. */
function severityOf(absence: Absence, forMs: number): Problem['severity'] | undefined {
  if (absence === 'offline' || absence === 'drained') return forMs < LIMITS.awayFromHomeMs ? undefined : 'warning';
  if (absence === 'settling') return 'notice';
  if (absence === 'ready') return forMs < LIMITS.returnMsMax ? 'notice' : 'warning';
  return forMs < LIMITS.returnMsMax ? 'warning' : 'critical';
}

function adviceOf(absence: Absence, name: string, home: string, host: string): Advice {
  const stay = advise`To keep it on ${host}, run ${moveOf('dismisses', name, host)}. If no client uses that address, run ${acceptance(CODE)}.`;
  if (absence === 'unfit') return advise`Remove that cause. ${stay}`;
  if (absence !== 'unsteady' && absence !== 'crashed' && absence !== 'disk-failed') return stay;
  return advise`Once the cause is gone, run ${moveOf('repairs', name, home)}. ${stay}`;
}
