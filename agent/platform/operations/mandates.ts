/**
 * Determines whose rights an operation acts with. Each node decides this for itself, from the signature or from its own
 * private record.
 */
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { validate } from '../codec/validate.ts';
import type { Call } from '../contract/operation.ts';
import { type Delegation, OPERATION_PROOF, type Principal } from '../contract/principal.ts';
import type { Feature, OperationSteps, Platform } from '../feature.ts';
import { isRemote } from '../peers/remote.ts';
import { borrowKey } from '../remote/borrowed-keys.ts';
import { errors } from './errors.ts';
import { type Intent, INTENT_KEYS, type Operation, PROGRESS_KEYS, type Records, requestOf } from './records.ts';
import { follows } from './rules.ts';
import { delegationOf, isSignatureOf } from './signature.ts';
import type { Ticket } from './view.ts';
import { featuresFor } from '../feature-names.ts';

export interface Declared {
  readonly feature: Feature;
  readonly steps: OperationSteps;
}

/** An operation's authorization: its definition, its verified input, and the principal that it acts as. */
export interface Mandate extends Declared {
  readonly input: unknown;
  readonly acceptLosses: readonly string[];
  readonly principal: Principal;
}

const refusal = (text: string): Fault => new Fault(errors.operationNotAuthorized, text);

export class Mandates {
  readonly #platform: Platform;
  readonly #records: Records;
  /** Intents whose signature was verified. The store returns the same object until the key changes. */
  readonly #verified = new WeakMap<Intent, Delegation>();

  constructor(platform: Platform, records: Records) {
    this.#platform = platform;
    this.#records = records;
  }

  async declared(kind: string): Promise<Declared> {
    const { features, members } = this.#platform;
    const [feature] = featuresFor(features, kind);
    const steps = (await feature?.operationKinds?.())?.operations.find((each) => each.kind.name === kind);
    if (feature !== undefined && steps !== undefined) return { feature, steps };
    throw new Fault(ERROR_CODE.invalidRequest, `the agent on ${members.self().name} has no operation ${kind}`, {
      next: inTerminal('Check the name, or upgrade with `robonet update --everywhere`.'),
    });
  }

  /**
   * Returns the principal of the admin who signed the intent. Throws unless a current admin signed exactly this intent,
   * for this record of the store.
   */
  signerOf(intent: Intent, ticket: Ticket): Principal {
    const { signature } = intent;
    if (signature === undefined) throw refusal('it is not signed, and this node has no record of it');
    if (!this.#verified.has(intent) && !isSignatureOf(signature, ticket, requestOf(intent)))
      throw refusal('its record is not what was signed');
    const delegation = this.#verified.get(intent) ?? delegationOf(signature, ticket, requestOf(intent));
    this.#verified.set(intent, delegation);
    const { node, members } = this.#platform;
    const operator = node.credentials.operator(signature.key);
    if (operator?.role !== 'admin') throw refusal('its author is no longer an admin');
    return {
      kind: 'operator',
      name: operator.name,
      node: members.self().aid,
      role: 'admin',
      key: signature.key,
      proof: OPERATION_PROOF + ticket.id,
      operation: { id: ticket.id, delegation },
    };
  }

  /** Returns the operation's authorization. Throws if the operation may not act now. */
  async of({ id, intent: shared, created, own }: Operation): Promise<Mandate> {
    if (shared === undefined) throw refusal('it has ended');
    const isUnsigned = own !== undefined && own.intent.signature === undefined;
    const intent = isUnsigned ? own.intent : shared;
    const declared = await this.declared(intent.kind);
    const { kind } = declared.steps;
    const { input, acceptLosses } = requestOf(intent);
    const mandate = { ...declared, input: validate(kind.input, input), acceptLosses };
    if (!isUnsigned) {
      const signer = this.signerOf(intent, this.#records.ticket(id, created));
      // A session token proves the author of a definition on every node, not only on the signature's nodes.
      const session = own?.by.key === signer.key ? own?.by.proof : undefined;
      return { ...mandate, principal: { ...signer, operation: { ...signer.operation, id, session } } };
    }
    const { authority } = this.#platform;
    const { by, index } = own;
    const revocation = by.key === undefined ? undefined : authority.revocationOf({ ...by, key: by.key, index });
    if (revocation !== undefined) throw refusal(revocation);
    // The user of a socket may have changed the voters by this very operation.
    const hasLostRole = kind.needsAdmin && by.role !== 'local' && by.key !== undefined && !authority.actsAsAdmin(by);
    if (hasLostRole) throw refusal(`${by.name} is no longer an admin`);
    if (by.operation === undefined) return { ...mandate, principal: by };
    if ((await this.signed(by.operation.id)) === undefined)
      throw refusal('the operation that started it no longer runs');
    return { ...mandate, principal: { ...by, operation: { ...by.operation, isAdmitted: false } } };
  }

  /** Returns the authorization of a running operation that an admin signed, and otherwise undefined. */
  async signed(id: string): Promise<Mandate | undefined> {
    const operation = this.#records.get(id);
    if (operation?.progress.state !== 'running') return undefined;
    return this.of({ ...operation, own: undefined }).catch(ignoreFault);
  }

  /**
   * Returns the authorization of an operation whose kind needs no rights, and otherwise undefined. Any node can store
   * an intent, so no other kind runs without proof.
   */
  async ofAgent({ intent }: Operation): Promise<Mandate | undefined> {
    const declared = intent && (await this.declared(intent.kind).catch(ignoreFault));
    if (intent === undefined || declared?.steps.kind.needsNoRights !== true) return undefined;
    return {
      ...declared,
      input: undefined,
      acceptLosses: [],
      principal: this.#platform.authority.ofAgent(declared.feature.name),
    };
  }

  /** The principal with which a call in an operation's name runs on this node. */
  async admit(caller: Principal, call: Call, isApi: boolean): Promise<Principal> {
    const { operation } = caller;
    const id = operation?.id ?? '';
    // A member's call can arrive before the start or the resumption does.
    if (this.#records.get(id)?.progress.state !== 'running') await this.#records.sync();
    await this.#borrowKey(id, caller.node);
    const mandate = await this.signed(id);
    if (
      mandate !== undefined &&
      follows(mandate.steps.kind, mandate, call) &&
      (await this.#mayCall(caller.node, id, mandate))
    ) {
      const delegation = mandate.principal.operation?.delegation;
      return { ...mandate.principal, node: caller.node, operation: { ...operation, id, delegation, isAdmitted: true } };
    }
    const member = this.#platform.authority.ofPeer(caller.node, undefined);
    const isOwnRead = mandate !== undefined && caller.node === this.#platform.members.self().aid;
    return isApi ? { ...member, role: 'viewer', via: `operation ${id}`, isOwnRead } : member;
  }

  /** On a remote device, fetches the key of an operation's records. Without it, the caller has only its own rights. */
  async #borrowKey(id: string, caller: string): Promise<void> {
    const { members, node } = this.#platform;
    const intentKey = `operations/${INTENT_KEYS}${id}`;
    const isWithheld = (key: string): boolean => node.store.withheld(key).length > 0;
    if (isRemote(members.self()) && [intentKey, `operations/${PROGRESS_KEYS}${id}`].some(isWithheld))
      await borrowKey(this.#platform, intentKey, caller).catch(ignoreFault);
  }

  /**
   * Whether `node` may make calls in the operation's name. A node loses that right when another voter takes the
   * operation over.
   */
  async #mayCall(node: string, id: string, { steps: { kind }, input }: Mandate): Promise<boolean> {
    const isFirstNode = (kind.runsOn?.(input) ?? node) === node;
    if (kind.privateDigest?.(input) === undefined) return isFirstNode;
    // Any member that may start work can name itself in the progress.
    if (!isFirstNode && this.#platform.members.get(node)?.voter !== true) return false;
    const isRunning = (): boolean => this.#records.get(id)?.progress.node === node;
    return isRunning() || this.#records.sync().then(isRunning);
  }
}
