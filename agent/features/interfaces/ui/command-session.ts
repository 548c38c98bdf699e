/** `robonet ui`'s connection to the mesh: the same one that the operator's commands use. */
import type { AgentClient, SentCall } from '#agent/api/client.ts';
import { clientFor, selectClient } from '#agent/cli/connection.ts';
import { type Decision, planAnswer } from '#agent/features/cluster/approvals/public/answer.ts';
import { signIfAdmin } from '#agent/features/cluster/approvals/public/approval.ts';
import { signerOf } from '#agent/features/cluster/operations/public/command.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Principal, Role } from '#agent/platform/contract/principal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { formatPublicKey, loadOperatorKey } from '#mesh/driver/operator-key.ts';
import { readContexts } from '#mesh/driver/operator/contexts.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { UI_LIMITS } from './limits.ts';
import type { Session } from './session.ts';

const PROBE_MS = 2_000;

type Caller = Pick<Principal, 'name' | 'role'>;

export class CommandSession implements Session {
  readonly context: VerbContext;
  /** The name and role of the operator. Undefined on a node's local socket, which may call every method. */
  readonly operator: Caller | undefined;
  readonly #target: Readonly<Record<string, string | undefined>>;
  #client: AgentClient;
  #status: Promise<StatusAnswer> | undefined;
  #members = '';
  readonly #clicks = new Set<Promise<unknown>>();

  private constructor(
    context: VerbContext,
    client: AgentClient,
    target: Readonly<Record<string, string | undefined>>,
    operator?: Caller,
  ) {
    this.context = context;
    this.operator = operator;
    this.#target = target;
    this.#client = client;
  }

  /**
   * Connects to the mesh, and pins the session to it, so that a later `robonet context use` does not redirect an open
   * page.
   */
  static async open(invocation: Invocation, context: VerbContext): Promise<CommandSession> {
    const client = clientFor(invocation);
    await client.call('status', {}, { signal: context.signal });
    const remote = await client.remote();
    if (remote === undefined) return new CommandSession(context, client, { socket: client.path });
    const name =
      invocation.text('context') ||
      readContexts(context.env).contexts.find(({ meshId }) => meshId === remote.meshId)?.name;
    const own = loadOperatorKey(context.env)?.key.publicKey;
    const operator = (await client.call('approvals.operators', {})).find(
      ({ key }) => own !== undefined && key === formatPublicKey(own),
    );
    return new CommandSession(context, client, { context: name }, operator ?? { name: 'operator', role: 'viewer' });
  }

  get client(): AgentClient {
    return this.#client;
  }

  /**
   * Reads the mesh's status. Concurrent callers share one call. After a failure, or once the node is no longer a member,
   * the next call reconnects to any member that responds.
   */
  status(): Promise<StatusAnswer> {
    this.#status ??= readStatus(this.#client)
      .then((status) => this.#rememberMembers(status))
      .catch((error: unknown) => {
        this.#retire(this.#client);
        this.#client = this.#newClient();
        throw error;
      })
      .finally(() => {
        this.#status = undefined;
      });
    return this.#status;
  }

  /** Awaits the work of a button click, and keeps its connection open even if a status refresh fails meanwhile. */
  async protect<Value>(click: Promise<Value>): Promise<Value> {
    this.#clicks.add(click);
    return click.finally(() => this.#clicks.delete(click));
  }

  /** Waits for slow work, but fails as soon as the connected node stops responding. */
  async whileReachable<Value>(work: Promise<Value>): Promise<Value> {
    const settled = Promise.allSettled([work]);
    while ((await Promise.race([settled, systemClock.sleep(PROBE_MS, { ref: false }).then(() => 'slow')])) === 'slow')
      await this.status();
    return work;
  }

  roleFor(): Role {
    return this.operator?.role ?? 'local';
  }

  record(text: string): void {
    this.context.output.note(printable(`From the page: ${text}`));
  }

  async confirm(request: string, origin: SentCall): Promise<void> {
    await signIfAdmin({ ...this.#client, originOf: () => origin }, request, this.context);
  }

  signer(): Promise<Signer | undefined> {
    return signerOf(this.#client, this.context);
  }

  /**
   * Approves or denies a request as `robonet approve` does: an admin signs, and a voter without an operator key votes.
   */
  async answer(decision: Decision): Promise<void> {
    const { message } = await (await planAnswer(this.#client, decision, this.context)).submit();
    this.context.output.line(printable(message));
  }

  close(): Promise<void> {
    return disconnect(this.#client);
  }

  /**
   * Disconnects a client once the running clicks have ended. If its node is really gone, the missing heartbeats end
   * those clicks.
   */
  #retire(client: AgentClient): void {
    void Promise.allSettled(this.#clicks).then(() => disconnect(client));
  }

  #newClient(): AgentClient {
    return selectClient(this.#target['socket'], this.#target['context'], this.context.env);
  }

  /**
   * Logs in again when the list of nodes changes, and returns `status`. Only a login saves that list in the context,
   * and failover needs the nodes that joined since.
   */
  #rememberMembers(status: StatusAnswer): StatusAnswer {
    const members = status.nodes.flatMap(({ aid, address }) => (address === null ? [] : [aid])).join();
    if (members !== this.#members) void disconnect(this.#newClient());
    this.#members = members;
    return status;
  }
}

/**
 * Reads the status with a timeout of its own, because the client's timeout does not cover the wait for a new
 * connection.
 */
async function readStatus(client: AgentClient): Promise<StatusAnswer> {
  const remote = await client.remote();
  const member = remote?.member ?? 'the agent';
  const status = await Promise.race([
    client.call('status', {}),
    systemClock.sleep(UI_LIMITS.statusMsMax, { ref: false }),
  ]);
  if (status === undefined)
    throw new Fault(ERROR_CODE.agentTimeout, `${member} does not answer`, { next: 'The page reconnects by itself.' });
  // A removed node keeps its open connections, and answers with what it knew last.
  if (remote !== undefined && (status.state !== 'member' || status.mesh?.id !== remote.meshId))
    throw new Fault(ERROR_CODE.agentNotRunning, `${member} is no longer a member of the mesh`, {
      next: 'The page reconnects by itself.',
    });
  return status;
}

/** Closes a client's connection to a remote node. A client that has not connected yet connects first. */
async function disconnect(client: AgentClient): Promise<void> {
  (await client.remote().catch(() => undefined))?.agent.destroy();
}
