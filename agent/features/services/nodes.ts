/** Which members can run a service, and what they report. */
import type { Secrets } from '#agent/features/secrets/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { factsOf } from '#agent/platform/peers/selection.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { missesOf } from '#mesh/routing/choose.ts';
import { parseTerms } from '#mesh/routing/terms.ts';
import type { NodeReport, ServiceSpec } from './contract.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';

/** Undefined for a node that does not respond. */
export type Reports = (node: string) => Promise<NodeReport | undefined>;

export class Nodes {
  readonly #platform: Platform;
  readonly #secrets: Secrets;

  constructor(platform: Platform, secrets: Secrets) {
    this.#platform = platform;
    this.#secrets = secrets;
  }

  find(id: string): NodeView | undefined {
    return this.#platform.members.list().find(({ aid, liveness }) => aid === id && liveness !== 'left');
  }

  nameOf(id: string): string {
    return this.find(id)?.name ?? id.slice(0, 15);
  }

  isOnline(id: string): boolean {
    return this.#platform.members.online().some(({ aid }) => aid === id);
  }

  /** Why a node gets no new replica; empty if it can. */
  obstacles(node: NodeView, spec: ServiceSpec): readonly string[] {
    if (!isSelected(node, spec)) return ['not named by --on'];
    const terms = parseTerms(spec.needs);
    const facts = { ...factsOf(node), trusted: true };
    return [...new Set([...(terms.kind === 'problem' ? [terms.problem] : missesOf(facts, terms.value)), ...this.prohibitions(node, spec)])];
  }

  /** Why a node must give up a replica even if no other can take it. */
  prohibitions(node: NodeView, spec: ServiceSpec): readonly string[] {
    const terms = parseTerms(spec.needs);
    return [
      ...(node.access?.rights.host === false ? [`may not run work; see \`robonet node ${node.name}\``] : []),
      ...(terms.kind === 'problem' ? [] : terms.value.flatMap((term) => (term.what === 'trust' ? (term.miss(factsOf(node)) ?? []) : []))),
      ...Object.values(spec.secrets).flatMap((name) =>
        this.#secrets.readers(name).includes(node.aid) ? [] : [`has no secret ${name}; see \`robonet secret set\``],
      ),
    ];
  }

  /** Asks each node at most once. */
  reports(): Reports {
    const asked = new Map<string, ReturnType<Reports>>();
    return (node) => {
      const report = asked.get(node) ?? this.#ask(node);
      asked.set(node, report);
      return report;
    };
  }

  /** Why each of these nodes gets no replica, or null if one of them can take it. */
  async whyNone(nodes: readonly NodeView[], spec: ServiceSpec, reports: Reports): Promise<string | null> {
    const reasons = await Promise.all(
      nodes
        .filter((node) => isSelected(node, spec))
        .map(async (node) => {
          const reason = this.obstacles(node, spec).join(', ') || (await reports(node.aid))?.refusal;
          return reason === null ? null : `${node.name}: ${reason ?? 'no response; its agent may be too old for services'}`;
        }),
    );
    return reasons.includes(null) ? null : reasons.slice(0, 8).join('; ') || 'each node runs at most one replica';
  }

  async #ask(node: string): ReturnType<Reports> {
    if (!this.isOnline(node)) return undefined;
    try {
      return await this.#platform.rpc.call(node, 'services.report', {}, { timeoutMs: LIMITS.responseMsMax });
    } catch (error) {
      if (isFault(error)) return undefined;
      throw error;
    }
  }
}

/** Stored definitions name nodes by identity, which survives a rename. */
export function isSelected({ aid }: NodeView, { on }: ServiceSpec): boolean {
  return on.length === 0 || on.includes(aid);
}
