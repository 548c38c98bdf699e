/**
 * The member that invites new hosts: it creates one invitation per host, confirms membership and revokes invitations. It is used only through its command line,
 * locally or over SSH. It must be a voter or a trusted member.
 */
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault, isFault } from '#core/errors/fault.ts';
import { DAY, HOUR, SECOND, type Millis } from '#core/time/time.ts';
import type { KnownMember } from '#mesh/driver/operator/protocol.ts';
import { addressText, parseAddress } from '#mesh/membership/address-policy.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { sessionHere } from '#provisioner/ssh/here.ts';
import {
  invitationSchema,
  nodesSchema,
  readReply,
  statusSchema,
  type AgentInvitation,
  type AgentStatus,
  type Reply,
} from './agent-replies.ts';

/** How long an invitation is valid by default. Provisioning a host takes about a minute. */
const invitationMsDefault = HOUR;
const SHORT_ID_DIGITS = 8;

type NodesReply = Reply<z.infer<typeof nodesSchema>>;

export class Sponsor {
  readonly where: string;
  readonly status: AgentStatus;
  /** The inviting node's address, for hosts without multicast; null if it runs on this machine. */
  readonly address: string | null;
  readonly port: number;
  readonly #session: Session;
  readonly #program: string;
  #isUnattended = false;
  #listing: Promise<unknown> = Promise.resolve();
  #nextListing: Promise<NodesReply> | null = null;

  private constructor(session: Session, program: string, status: AgentStatus, address: string | null, port: number) {
    this.where = session.where;
    this.status = status;
    this.address = address;
    this.port = port;
    this.#session = session;
    this.#program = program;
  }

  /**
   * Returns the sponsor for the node that `session` reaches. The session must have access to the agent's socket. Throws
   * if that machine is not a member.
   */
  static async at(
    session: Session,
    options: {
      readonly program?: string;
      readonly address?: string | null;
      readonly known?: readonly KnownMember[];
    } = {},
  ): Promise<Sponsor> {
    const program = options.program ?? 'robonet';
    const result = await session.run({ argv: [program, 'status', '--json'], timeoutMs: 30_000 });
    if (result.exitCode === 127)
      throw new Fault(ERROR_CODE.noMeshToJoin, `${session.where} cannot invite hosts: roboNet is not installed on it`);
    const reply = readReply(result, statusSchema);
    if (reply.kind === 'refused') {
      // Keep the default advice, to create a mesh, only if no agent is running or it gave no advice.
      const advice = reply.next === null || reply.code === ERROR_CODE.agentNotRunning ? {} : { next: reply.next };
      throw new Fault(ERROR_CODE.noMeshToJoin, `${session.where} cannot invite hosts: ${reply.message}`, advice);
    }
    const { state, mesh, self } = reply.value;
    if (mesh === null || (state !== 'member' && state !== 'contested'))
      throw new Fault(ERROR_CODE.noMeshToJoin, `${session.where} cannot invite hosts: it is not a member of a mesh`);
    const port = /:(\d{1,5})$/.exec(self.address ?? '')?.[1] ?? '7411';
    // With a saved context, the local command line answers for a remote member.
    const remote =
      options.known?.some(({ aid }) => aid === self.aid) === true
        ? parseAddress(self.address ?? '', Number(port))?.host
        : undefined;
    return new Sponsor(session, program, reply.value, options.address ?? remote ?? null, Number(port));
  }

  /**
   * Returns a copy of this sponsor for hosts that a policy chose instead of a person. Those hosts are not verified, and
   * get rights only as they earn trust.
   */
  unattended(): Sponsor {
    const sponsor = new Sponsor(this.#session, this.#program, this.status, this.address, this.port);
    sponsor.#isUnattended = true;
    return sponsor;
  }

  get meshId(): string {
    return this.status.mesh?.id ?? '';
  }

  get meshName(): string {
    return this.status.mesh?.name ?? '';
  }

  async invite(
    label: string,
    signal?: AbortSignal,
    lifeMs: Millis = invitationMsDefault,
    { isRemote = false, uses = 1 } = {},
  ): Promise<AgentInvitation> {
    const expires = `${String(Math.ceil(lifeMs / SECOND))}s`;
    const argv = ['invite', '--role', 'member', '--uses', String(uses), '--expires', expires, '--label', label];
    if (this.#isUnattended && (this.status.mesh?.version ?? 1) >= 2) argv.push('--unattended');
    if (isRemote) argv.push('--remote');
    const reply = await this.#ask(argv, invitationSchema, signal);
    if (reply.kind === 'refused')
      throw new Fault(
        ERROR_CODE.invitationNotCreated,
        `${this.where} could not create an invitation for ${label}: ${reply.message}`,
        {
          ...(reply.next === null ? {} : { next: reply.next }),
          // Only the sponsor knows whether a retry can help.
          ...(reply.retry === null ? {} : { retry: reply.retry }),
        },
      );
    return reply.value;
  }

  /**
   * Revokes an invitation, and returns whether that worked. A failure is tolerable, because an unused invitation
   * expires.
   */
  revoke(tokenId: string): Promise<boolean> {
    return this.#succeeds('invite', 'revoke', tokenId);
  }

  /** Reports to the mesh that an SD card could not be made. Returns false if the report failed. */
  cardFailed(reason: string): Promise<boolean> {
    return this.#succeeds('invite', 'failed', reason);
  }

  async nodes(): Promise<z.infer<typeof nodesSchema>['nodes']> {
    const reply = await this.#listNodes();
    if (reply.kind === 'refused')
      throw new Fault(ERROR_CODE.noMeshToJoin, `${this.where} could not list its members: ${reply.message}`);
    return reply.value.nodes;
  }

  /** The member with this fingerprint, as the sponsor sees it; null if it is not listed. */
  async sees(fingerprint: string): Promise<{ readonly name: string; readonly liveness: string } | null> {
    return (await this.nodes()).find((node) => node.fingerprint === fingerprint) ?? null;
  }

  /** Returns the nodes to save in an operator's context: the sponsor, and the other nodes that it lists. */
  async members(): Promise<readonly KnownMember[]> {
    const { self } = this.status;
    const reply = await this.#ask(['nodes'], nodesSchema).catch(() => undefined);
    const others = reply?.kind === 'reply' ? reply.value.nodes.filter((node) => !node.self) : [];
    const own = {
      ...self,
      address: this.address === null ? self.address : addressText({ host: this.address, port: this.port }),
    };
    return [own, ...others].map(({ aid, name, address = null }) => ({ aid, name, address, establishment: null }));
  }

  /** Runs `node verify` for the node with this fingerprint. Returns why that was refused, or null on success. */
  async verify(fingerprint: string, signal?: AbortSignal): Promise<string | null> {
    if (this.#isUnattended) return 'it was adopted by policy';
    const reply = await this.#ask(
      ['node', 'verify', fingerprint],
      z.object({ type: z.literal('node-verified') }),
      signal,
    );
    return reply.kind === 'refused' ? reply.message : null;
  }

  /** Runs `node confirm` with these arguments. Returns why the machine is not confirmed yet, or null. */
  async confirm(target: readonly string[], signal: AbortSignal): Promise<string | null> {
    const confirmed = z.object({ request: z.string(), isPending: z.boolean() });
    const reply = await this.#ask(['node', 'confirm', ...target, '--no-wait'], confirmed, signal).catch(
      (error: unknown) =>
        isFault(error) ? ({ kind: 'refused', message: error.message } as const) : Promise.reject(error),
    );
    if (reply.kind === 'refused') return reply.message;
    return reply.value.isPending ? `request ${reply.value.request.slice(0, 8)} waits for an admin's approval` : null;
  }

  /** Lets a member read the private values and certificates of the apps that it can run. Returns their names, or null if that failed. */
  async prepare(fingerprint: string, signal: AbortSignal): Promise<readonly string[] | null> {
    const prepared = z.object({ secrets: z.array(z.object({ name: z.string() })) });
    const reply = await this.#ask(['node', 'prepare', fingerprint, '--apps-only', '--yes'], prepared, signal).catch(
      (error: unknown) => (isFault(error) ? null : Promise.reject(error)),
    );
    return reply?.kind === 'reply' ? reply.value.secrets.map(({ name }) => name) : null;
  }

  /**
   * Returns a warning about data that may exist only on this node. Null if there is none.
   */
  async onlyCopiesOn(aid: string, signal: AbortSignal): Promise<string | null> {
    const reply = await this.#ask(['node', 'close', aid, '--dry-run', '--if-copied'], z.unknown(), signal);
    return reply.kind === 'refused' && reply.code === ERROR_CODE.nodeHasOnlyCopies ? reply.message : null;
  }

  /** What the plan of `robonet node close` says is lost or stops without the member. */
  async dependenciesOf(aid: string, signal: AbortSignal): Promise<readonly string[]> {
    const plan = z.object({ warnings: z.string().array().default([]) });
    const reply = await this.#ask(['node', 'close', aid, '--dry-run'], plan, signal);
    return reply.kind === 'reply' ? reply.value.warnings.filter((text) => /^(?:Lost|Stops): /.test(text)) : [];
  }

  /** Closes an identity for good, with the approval that `robonet node close` needs. Returns why that was not confirmed, or null. */
  async close(aid: string, successor: string, signal: AbortSignal): Promise<string | null> {
    const ask = (...flags: readonly string[]): Promise<Reply<unknown> | null> =>
      this.#ask(
        ['node', 'close', aid, '--replaced-by', successor, ...flags],
        z.object({ type: z.literal('closed-node') }),
        signal,
      ).catch((error: unknown) => (isFault(error, ERROR_CODE.hostCommandTimeout) ? null : Promise.reject(error)));
    let reply = await ask();
    // The user has already seen the warning of `onlyCopiesOn`. The first try omits `--yes`, which an early agent does
    // not accept.
    if (reply?.kind === 'refused' && reply.code === ERROR_CODE.nodeHasOnlyCopies) reply = await ask('--yes');
    return reply === null ? 'it may still wait for approval' : reply.kind === 'refused' ? reply.message : null;
  }

  /** Returns the steps that `restore` would take, or null if the mesh does not recognise the node's hardware. */
  async planRestore(aid: string, signal: AbortSignal): Promise<readonly string[] | null> {
    const reply = await this.#ask(
      ['node', 'restore', aid, '--dry-run'],
      z.object({ would: z.string().array() }),
      signal,
    );
    return reply.kind === 'reply' ? reply.value.would : null;
  }

  /**
   * Lets a reinstalled node take over from its former identity, which may copy much data. Returns a message for each
   * part that failed.
   */
  async restore(aid: string, signal: AbortSignal): Promise<readonly string[]> {
    const result = z.object({ failures: z.string().array().default([]) });
    // Limit the wait over SSH, where the command may lack an admin's key and wait for an approval that nobody sees.
    const timeoutMs = this.where === sessionHere().where ? DAY : undefined;
    const reply = await this.#ask(['node', 'restore', aid, '--yes'], result, signal, timeoutMs).catch(ignoreFault);
    if (reply === undefined) return ['It is not fully restored yet; `robonet status` offers the rest.'];
    return reply.kind === 'reply' ? reply.value.failures : [reply.message];
  }

  /** Returns the short ids of this node's requests that wait for an approval. */
  async waitingRequests(signal: AbortSignal): Promise<readonly string[]> {
    const request = z.object({ id: z.string(), phase: z.string(), by: z.object({ aid: z.string() }) });
    const reply = await this.#ask(['requests'], z.object({ approvals: request.array() }), signal).catch(ignoreFault);
    const requests = reply?.kind === 'reply' ? reply.value.approvals : [];
    const own = requests.filter(({ phase, by }) => phase === 'open' && by.aid === this.status.self.aid);
    return own.map(({ id }) => id.slice(0, SHORT_ID_DIGITS));
  }

  /** Runs `robonet nodes`, one command at a time. Calls that arrive while a command runs share the next command. */
  #listNodes(): Promise<NodesReply> {
    this.#nextListing ??= this.#listing.then(() => {
      this.#nextListing = null;
      return this.#ask(['nodes'], nodesSchema);
    });
    this.#listing = this.#nextListing.catch(() => undefined);
    return this.#nextListing;
  }

  async #succeeds(...words: readonly string[]): Promise<boolean> {
    return (await this.#session.run({ argv: [this.#program, ...words, '--json'], timeoutMs: 20_000 })).exitCode === 0;
  }

  async #ask<Value>(
    argv: readonly string[],
    schema: z.ZodType<Value>,
    signal?: AbortSignal,
    timeoutMs = 45_000,
  ): Promise<Reply<Value>> {
    return readReply(await this.#session.run({ argv: [this.#program, ...argv, '--json'], timeoutMs, signal }), schema);
  }
}
