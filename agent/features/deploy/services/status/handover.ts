/** Keeps a draining node from being called safe to unplug until the services that left it are healthy elsewhere. */
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import type { NodeReport } from '../public/schemas.ts';
import type { Parts } from '../cluster/parts.ts';
import { listServices } from './views.ts';

export class Handover {
  readonly #parts: Parts;
  /** The services that were healthy here during the drain. */
  readonly #names = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Notes which replicas are healthy while this node drains. Call this before replicas are stopped. */
  observe({ replicas }: NodeReport): void {
    if (this.#parts.platform.members.self().capabilities?.drain === undefined) this.#names.clear();
    else for (const { name, state } of replicas) if (state === 'healthy') this.#names.add(name);
  }

  async holdings(node: string): Promise<readonly Holding[]> {
    const { platform, records } = this.#parts;
    const self = platform.members.self();
    if (node !== self.aid) return [];
    const moved = [...this.#names].filter(
      (name) =>
        records.definitions.local.get(name) !== undefined &&
        !records.placementOf(name).replicas.some((replica) => replica.node === node),
    );
    const views = (await Promise.all(moved.map((name) => listServices(this.#parts, name)))).flat();
    return views.flatMap(({ name, replicas }): Holding[] => {
      const waiting = replicas.find(({ state }) => state === 'starting' || state === 'failing');
      if (waiting === undefined) {
        if (!replicas.some(({ state }) => state === 'healthy')) return [];
        const isStopping = platform.workloads.list().some((each) => each.kind === 'service' && each.name === name);
        const text = `service ${name} has moved, and is still stopping on ${self.name}`;
        return isStopping ? [{ kind: 'service', name, text, blocks: true }] : [];
      }
      const isFailing = waiting.state === 'failing';
      const text = `service ${name} has moved, but is ${isFailing ? `failing on ${waiting.node}: ${waiting.detail ?? ''}` : `still starting on ${waiting.node}`}`;
      const next = `Read \`robonet service logs ${name}\`. To let it return, run \`robonet node drain ${self.name} --undo\`.`;
      return [{ kind: 'service', name, text, blocks: true, ...(isFailing && { next, isStuck: true }) }];
    });
  }
}
