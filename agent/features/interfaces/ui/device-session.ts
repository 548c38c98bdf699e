/** Calls the agent's API in-process, on behalf of a paired browser. */
import type { Decision } from '#agent/features/cluster/approvals/public/answer.ts';
import type { SentCall } from '#agent/api/client.ts';
import { compareOrder } from '#agent/features/cluster/approvals/public/intent.ts';
import { sign } from '#agent/features/cluster/approvals/public/signing.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal, Role } from '#agent/platform/contract/principal.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Order } from '#mesh/approvals/request.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import type { DeviceView } from './contract.ts';
import { DEVICE_METHODS, operatorRoleOf } from './device-roles.ts';
import type { Devices } from './devices.ts';
import type { Browser } from './jobs.ts';
import type { Session } from './session.ts';
import { principalFor } from '#agent/platform/policy/roles.ts';

export class DeviceSession implements Session {
  readonly client: ApiCaller = {
    call: async (method, input, options) => this.#api().call(method, input, options),
    stream: (method, input, options) => this.#api().stream(method, input, options),
  };
  /** The browser's latest session token, which proves its identity to other nodes. */
  token: string | undefined;
  readonly #platform: Platform;
  readonly #devices: Devices;
  readonly #key: string;

  constructor(platform: Platform, devices: Devices, key: string) {
    this.#platform = platform;
    this.#devices = devices;
    this.#key = key;
  }

  get operator(): DeviceView {
    return this.#device();
  }

  roleFor(method: string): Role {
    return principalFor(this.#principal(), method).role;
  }

  status(): Promise<StatusAnswer> {
    return this.client.call('status', {});
  }

  async confirm(request: string, origin: SentCall, browser: Browser): Promise<void> {
    if (this.#device().role !== 'admin') return;
    await this.#endorse('confirm', request, browser, (order) => compareOrder(order, origin) !== 'different');
  }

  signer(browser: Browser): Promise<Signer | undefined> {
    const isAdmin = this.#device().role === 'admin';
    return Promise.resolve(isAdmin ? { publicKey: parsePublicKey(this.#key), sign: browser.sign } : undefined);
  }

  answer({ request, approves, reason = '' }: Decision, browser: Browser): Promise<void> {
    if (approves) return this.#endorse('confirm', request, browser, () => true);
    return this.#endorse('cancel', request, browser, () => true, reason);
  }

  record(text: string): void {
    this.#platform.authority.record(this.#principal(), {
      code: 'PAGE_ACTION',
      severity: 'info',
      text: `${text} was chosen on the web page`,
    });
  }

  protect<Value>(click: Promise<Value>): Promise<Value> {
    return click;
  }

  whileReachable<Value>(work: Promise<Value>): Promise<Value> {
    return work;
  }

  #endorse(
    action: 'confirm' | 'cancel',
    request: string,
    browser: Browser,
    isIntended: (order: Order) => boolean,
    denialReason?: string,
  ): Promise<void> {
    const signer = { publicKey: parsePublicKey(this.#key), sign: browser.sign };
    const admin = { name: this.#device().name, unlock: () => Promise.resolve(signer) };
    const client = { ...this.client, remote: () => Promise.resolve(undefined) };
    return sign(client, admin, action, request, isIntended, denialReason);
  }

  /**
   * Returns this paired browser's record, and throws if it is no longer paired. It is looked up for every call, so that
   * a revocation also ends work that has begun.
   */
  #device(): DeviceView {
    const device = this.#devices.find(this.#key);
    if (device?.isSignedOut === false) return device;
    throw new Fault(ERROR_CODE.operatorNotPermitted, 'this device is no longer paired', {
      next: inTerminal('Pair it with `robonet ui pair`.'),
    });
  }

  #principal(): Principal {
    const { name, role } = this.#device();
    const login = { name, role: operatorRoleOf(role), key: parsePublicKey(this.#key) };
    return { ...this.#platform.authority.ofClient(login, this.token), deviceMethods: DEVICE_METHODS[role] };
  }

  #api(): ApiCaller {
    return this.#platform.as(this.#principal()).api;
  }
}
