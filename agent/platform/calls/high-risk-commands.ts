/** High-risk commands that features declare: requests them from the voters, and runs their handlers after approval. */
import { systemClock } from '../time/clock.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type Risk, RISKS } from '#mesh/approvals/catalogue.ts';
import { decodeFeatureArgs, encodeFeatureArgs } from '#mesh/approvals/feature-args.ts';
import { isPending } from '#mesh/approvals/state.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { Preview } from '#mesh/ledger/request-progress.ts';
import type { HighRiskCommand } from '#mesh/node/state/step.ts';
import type { HighRiskCommandContext, HighRiskCommandSpec, Route } from '../contract/contract.ts';
import { validate } from '../codec/validate.ts';
import { refuseInDryRun } from '../control/dry-run.ts';

const POLL_MS = 100;

export interface HighRiskRequest {
  readonly name: string;
  /** The handler's input, as JSON. It is written to the mesh log, so it must not contain secrets. */
  readonly input: unknown;
  /** The nodes on which the handler runs, one after another. Defaults to this node. */
  readonly nodes?: readonly string[] | undefined;
  readonly reason?: string | undefined;
}

type Router = (name: string) => Promise<Route<HighRiskCommandSpec, HighRiskCommandContext> | undefined>;

export class HighRiskCommands {
  readonly #node: MeshNode;
  readonly #route: Router;
  readonly #stopping: AbortSignal;

  constructor(node: MeshNode, route: Router, stopping: AbortSignal) {
    this.#node = node;
    this.#route = route;
    this.#stopping = stopping;
    for (const risk of RISKS) node.handle(`turn.feature-${risk}`, (args, from) => this.#perform(risk, args, from));
  }

  /** Runs the same checks as `request`, and requests nothing. */
  async preview(request: HighRiskRequest): Promise<Preview> {
    return this.#node.approvals.preview(await this.#command(request));
  }

  /** Requests the voters' approval of a command. Resolves with the request's id once it is in the mesh log. */
  async request(request: HighRiskRequest): Promise<string> {
    refuseInDryRun(`request ${request.name}`);
    return (await this.#node.approvals.request(await this.#command(request))).request ?? '';
  }

  /** Resolves when the request has ended; its `phase` is `done` if every handler succeeded. */
  async settled(id: string, signal: AbortSignal = this.#stopping): Promise<CommandView> {
    for (;;) {
      const view = this.#node.highRiskRequest(id);
      if (!isPending(view)) return view;
      await systemClock.sleep(POLL_MS, { signal });
    }
  }

  async #command({
    name,
    input,
    nodes = [this.#node.ownStatus().self.aid],
    reason = '',
  }: HighRiskRequest): Promise<HighRiskCommand> {
    const { spec } = await this.#declared(name);
    const json = JSON.stringify(input ?? null);
    validate(spec.input, JSON.parse(json));
    return {
      kind: 'order',
      operation: `feature-${spec.risk}`,
      args: encodeFeatureArgs({ name, input: json }),
      targets: nodes,
      reason,
    };
  }

  async #perform(approvedAs: Risk, bytes: Uint8Array, from: string): Promise<Uint8Array> {
    const args = decodeFeatureArgs(bytes);
    if (args === undefined)
      throw new Fault(ERROR_CODE.approvalRulesRefuse, "the operation's arguments cannot be decoded");
    const route = await this.#declared(args.name);
    // The requester chose the class, and with it how much approval was needed.
    if (route.spec.risk !== approvedAs)
      throw new Fault(
        ERROR_CODE.approvalRulesRefuse,
        `${args.name} has the risk class ${route.spec.risk}, but was approved as ${approvedAs}`,
      );
    const result = await route.invoke(validate(route.spec.input, JSON.parse(args.input)), {
      from,
      signal: this.#stopping,
    });
    return utf8(typeof result === 'string' ? result : '');
  }

  async #declared(name: string): Promise<Route<HighRiskCommandSpec, HighRiskCommandContext>> {
    const route = await this.#route(name);
    if (route === undefined)
      throw new Fault(ERROR_CODE.approvalRulesRefuse, `this agent has no operation ${name}`, {
        next: 'Check the name, or upgrade with `robonet update --everywhere`.',
      });
    return route;
  }
}
