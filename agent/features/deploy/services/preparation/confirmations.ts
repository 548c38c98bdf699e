/**
 * An owner confirms a machine once, even before it has joined. The agents then verify it, install its packages and share
 * the apps' secrets with it, whenever it is online.
 */
import * as z from 'zod';
import { isConfirmedByRole } from '#agent/features/cluster/onboarding/public/confirmation.ts';
import { AUTHORITY_SECRET } from '#agent/features/deploy/ingress/public/https.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { hasSystemd } from '#agent/service/service.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { appsFor, recordFirstLabels } from '../cluster/remote-apps.ts';
import { CONFIRMATION_KEYS, isConfirmedByOwner } from '../cluster/confirmed.ts';
import { isSelected } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { installPackages } from './package-installation.ts';
import type { Preparation } from './preparation.ts';
import type { ServiceSpec } from '../public/spec.ts';

export const confirmation = z.object({
  /** The secrets whose readers a person has chosen, with the time at which each was set. A later value is not shared. */
  secrets: z.record(z.string(), z.number()),
});
type Confirmation = z.infer<typeof confirmation>;

const CHECK_MS = 10 * SECOND;

export class Confirmations {
  readonly #parts: Parts;
  readonly #secrets: Secrets;
  readonly #preparation: Preparation;
  readonly #records: FeatureStore<Confirmation>;
  #hasBegunInstalling = false;

  constructor(parts: Parts, secrets: Secrets, preparation: Preparation) {
    const { store, members, loop } = parts.platform;
    this.#parts = parts;
    this.#secrets = secrets;
    this.#preparation = preparation;
    this.#records = store.at(CONFIRMATION_KEYS, confirmation).cached();
    const wakeOn = [
      (wake: () => void) => this.#records.onChange('', wake),
      (wake: () => void) => members.onChange(wake),
    ];
    const spec = { every: CHECK_MS, wakeOn, startNow: true };
    loop('verifying confirmed nodes', { ...spec, leaderOnly: true }, () => this.#verify());
    loop('recording the labels of remote devices', { ...spec, leaderOnly: true }, () =>
      recordFirstLabels(parts.platform),
    );
    loop('preparing confirmed nodes', spec, () => this.#prepare());
  }

  /**
   * Requests the confirmation of a node, first admitting it if it is a waiting machine. Returns the id of the approval
   * request.
   */
  async confirmNode(reference: string, by: Principal): Promise<string> {
    const { platform } = this.#parts;
    const isWaiting = platform.node
      .status()
      .requests.some(({ fingerprint }) => fingerprint === parseFingerprint(reference));
    const { aid, name } = isWaiting
      ? await platform.as(by).api.call('approve', { fingerprint: reference })
      : platform.members.find(reference);
    return this.#request(aid, name, by);
  }

  async confirmInvitation(id: string, by: Principal): Promise<string> {
    const invitation = (await this.#parts.platform.node.invitations()).find(({ tokenId }) => tokenId === id);
    if (invitation?.standing !== 'open')
      throw new Fault(ERROR_CODE.unknownMember, `no open invitation has the id ${id}`, {
        next: inTerminal('`robonet invite list` shows them.'),
      });
    return this.#request(id, invitation.label ?? id, by);
  }

  async #request(key: string, name: string, by: Principal): Promise<string> {
    const { platform, records } = this.#parts;
    const chosen = records
      .all()
      .filter(({ value: { spec } }) => spec.on.length === 0 || spec.on.includes(key))
      .flatMap(({ value }) => Object.values(value.spec.secrets))
      .filter((secret) => appOfSecret(secret) === undefined);
    const secrets = Object.fromEntries(chosen.map((secret) => [secret, this.#secrets.setAt(secret) ?? 0]));
    const write = { kind: 'put', key: CONFIRMATION_KEYS + key, value: { secrets } } as const;
    return (await platform.as(by).store.requestApproval({ writes: [write] }, `confirm ${name}`)).request;
  }

  #of(member: NodeView): Confirmation | undefined {
    const { platform } = this.#parts;
    // A member is suspended if another machine has presented the same invitation, so either may be a thief's.
    if (member.access == null || member.access.suspended != null) return undefined;
    const invitation = platform.node.credentials.invitationOf(member.aid);
    const record = this.#records.local.get(member.aid) ?? this.#records.local.get(invitation ?? member.aid);
    return record?.value ?? (isConfirmedByRole(platform, member) ? { secrets: {} } : undefined);
  }

  async #verify(): Promise<void> {
    const { members, node } = this.#parts.platform;
    for (const member of members.online())
      if (member.access?.admission !== 'verified' && this.#of(member) !== undefined) await node.verify(member.aid);
  }

  async #prepare(): Promise<void> {
    const rounds = this.#parts.platform.members.online().map(async (member) => {
      const confirmed = this.#of(member);
      if (confirmed === undefined || member.access?.admission !== 'verified') return;
      if (member.self) this.#install();
      else await this.#share(member, confirmed);
    });
    await Promise.all(rounds);
  }

  async #share(member: NodeView, confirmed: Confirmation): Promise<void> {
    const self = this.#parts.platform.members.self().aid;
    const lacking = (appsOnly: boolean): string[] =>
      this.#preparation.needsOf(member, appsOnly).secrets.flatMap(({ name, from }) => (from === self ? [name] : []));
    const mayRun = (spec: ServiceSpec): boolean => isSelected(member, spec);
    const needed = lacking(false).filter((name) => {
      if (name === AUTHORITY_SECRET) return true;
      if (confirmed.secrets[name] === this.#secrets.setAt(name)) return this.#isApproved(name, mayRun);
      return lacking(true).includes(name) && (!name.startsWith('app.') || this.#isApproved(name, mayRun));
    });
    let secrets = [...new Set([...needed, ...this.#pinnedValuesFor(member)])];
    if (secrets.length > 0 && isRemote(member)) {
      const apps = await appsFor(this.#parts.platform, member);
      secrets = secrets.filter((name) => apps.some((app) => app.isOwn && app.secrets.includes(name)));
    }
    if (secrets.length === 0) return;
    const done = await this.#preparation.perform({ node: member.aid, name: member.name, packages: false, secrets });
    this.#parts.platform.node.record({ code: 'NODE_PREPARED', severity: 'info', text: `for ${member.name}: ${done}` });
  }

  #pinnedValuesFor(member: NodeView): readonly string[] {
    const { platform, nodes } = this.#parts;
    const self = platform.members.self().aid;
    if (!isConfirmedByOwner(platform, member)) return [];
    return this.#secrets.readableBy(self).filter((name) => {
      const readers = this.#secrets.readers(name);
      const isSender = !readers.includes(member.aid) && readers.find((aid) => nodes.isOnline(aid)) === self;
      return isSender && appOfSecret(name) !== undefined && this.#isApproved(name, ({ on }) => on.length > 0);
    });
  }

  /**
   * Whether an approved version that `counts` accepts uses the secret. Approval is required because any verified member
   * can write a definition that selects itself.
   */
  #isApproved(secret: string, counts: (spec: ServiceSpec) => boolean): boolean {
    const { records, permissions } = this.#parts;
    return records
      .all()
      .some(({ key: name, value }) =>
        [value.spec, ...Object.values(records.placementOf(name).versions)]
          .filter((spec) => counts(spec) && Object.values(spec.secrets).includes(secret))
          .some((spec) => permissions.refusal(name, spec, undefined, 0) === null),
      );
  }

  #install(): void {
    const { settings } = this.#parts.platform;
    if (this.#hasBegunInstalling || !settings.tasks || !hasSystemd()) return;
    this.#hasBegunInstalling = true;
    installPackages(this.#parts.platform);
  }
}
