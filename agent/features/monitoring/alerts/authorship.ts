/**
 * Tracks who set the alert rules and receivers and which settings they replaced, and decides with whose rights a
 * receiver delivers.
 */
import { remedy } from '#agent/platform/health/remedy.ts';
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { type Author, authorSchema } from '#agent/platform/authority/author.ts';
import { attribution, DefinitionHistory } from '#agent/platform/definitions/definition-history.ts';
import { type Dependant, dependsOn, type Holder } from '#agent/platform/authority/dependants.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { RevertReport } from '#agent/platform/contract/revert.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { DAY } from '#core/time/time.ts';
import type { Entry } from '#mesh/store/types.ts';
import { errors } from './errors.ts';
import { fromStored, storedSettings, toStored } from './migrations.ts';
import { type AlertSettings, type Receiver, type Silence, silenceRecord } from './records.ts';
import { NO_SETTINGS } from './rules.ts';

export const SETTINGS = 'trusted/settings/current';
/**
 * The store key that approves the receivers' use of secrets. It is written with the settings in one approved
 * transaction, and is valid while both keys have the same revision.
 */
export const APPROVAL = 'approved/receivers';
const NAME = 'alert rules';
/** The prefix of a silence's name in the change history; its id follows. */
const SILENCE = 'silence ';
const SILENCES = 'trusted/silences/';
/** `status` reports a silence of all alerts if it has more than this time left. */
const LONG_SILENCE_MS = 7 * DAY;
const ADOPT = advise`Read ${inTerminal('`robonet alerts rules --source`')}, then run ${remedy('repairs', 'alerts adopt', ['alerts.adopt', {}], { role: 'admin-key' })}.`;

interface Stored {
  /** The stored value, unparsed, so that the signature check also covers fields that a newer agent wrote. */
  readonly raw: Readonly<Record<string, unknown>>;
  readonly settings: AlertSettings;
  readonly author: Author | undefined;
  readonly subject: string;
  readonly revision: number;
}

const hasSecret = (receiver: Receiver): boolean => 'secret' in receiver && receiver.secret !== undefined;
const sendsAnything = ({ receivers, heartbeat }: AlertSettings): boolean =>
  receivers.length > 0 || heartbeat !== undefined;
const subjectOf = (settings: object): string =>
  `${NAME} ${createHash('sha256').update(JSON.stringify(settings)).digest('hex')}`;

export const silenceSubject = (id: string, { rule, aid, until }: Silence): string =>
  `${SILENCE}${JSON.stringify([id, rule, aid, until])}`;
const keyOf = (name: string): string => (name === NAME ? SETTINGS : SILENCES + name.slice(SILENCE.length));

function settingsIn(raw: unknown): AlertSettings | undefined {
  const stored = storedSettings.safeParse(raw).data;
  return stored && fromStored(stored);
}

const storedIn = ({ store }: Platform): Stored | undefined => storedOf(store.local.get(SETTINGS));

function storedOf(entry: { readonly value: unknown; readonly revision: number } | undefined): Stored | undefined {
  const settings = settingsIn(entry?.value);
  if (entry === undefined || settings === undefined) return undefined;
  const raw = entry.value as Stored['raw'];
  const { author, ...signed } = raw;
  return {
    raw,
    settings,
    author: authorSchema.safeParse(author).data,
    subject: subjectOf(signed),
    revision: entry.revision,
  };
}

/**
 * Returns the file that holds the digest of the alert settings from before this node's agent required approvals. Those
 * settings may use secrets without an approval.
 */
const inheritedIn = ({ state }: Platform): ReturnType<Platform['state']['file']> =>
  state.file({ name: 'inherited-settings.json' });

function mayUseSecrets(platform: Platform, { revision, author, subject }: Stored): boolean {
  if (platform.store.local.get(APPROVAL)?.revision === revision) return true;
  return author === undefined && inheritedIn(platform).readJson((json) => z.string().parse(json)).value === subject;
}

/**
 * Returns the platform with the rights of the rules' author, for delivering to a receiver. Throws if the author's
 * rights have ended, or if nobody approved the receiver's secret.
 */
export function actingFor(platform: Platform, receiver: Receiver): Platform {
  const stored = storedIn(platform);
  if (hasSecret(receiver) && (stored === undefined || !mayUseSecrets(platform, stored)))
    throw new Fault(ERROR_CODE.operatorNotPermitted, 'sending its secret was not approved', ADOPT);
  return platform.as(platform.authority.ofAuthor(stored?.author, stored?.subject ?? '', 'alert receiver'));
}

export class Authorship {
  readonly close: () => void;
  readonly #platform: Platform;
  readonly #history: DefinitionHistory<Stored['raw']>;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#history = new DefinitionHistory(platform, {
      activity: 'alert-rules',
      keyOf,
      expires: ({ until }) => typeof until === 'number' && until <= platform.clock.now().wall,
      describe: (name, raw) =>
        name === NAME
          ? {
              code: 'ALERT_RULES_CHANGED',
              text: `the alert rules and receivers were ${raw === null ? 'deleted' : 'replaced'}`,
            }
          : { code: 'ALERT_SILENCE', text: `${name} of alerts was ${raw === null ? 'ended' : 'started'}` },
    });
    const loop = platform.health.loop('keeping earlier alert rules');
    const subscriptions = [SETTINGS, SILENCES].map((prefix) =>
      platform.store.onChange(prefix, () => void loop.run(() => this.#observe())),
    );
    this.close = () => subscriptions.forEach((unsubscribe) => unsubscribe());
    void loop.run(() => this.#inherit().then(() => this.#observe()));
  }

  /**
   * Stores new alert settings, signed by `principal`. If a receiver uses a secret, requests the voters' approval
   * instead and returns the request's ID; otherwise returns null.
   */
  async apply(settings: AlertSettings, principal: Principal, dryRun: boolean): Promise<string | null> {
    const { store, authority } = this.#platform;
    const stored = toStored(settings);
    const value = { ...stored, author: authority.sign(authority.forAdminWork(principal), subjectOf(stored)) };
    const write = { kind: 'put', key: SETTINGS, value } as const;
    const uses = secretUsesOf(settings);
    if (dryRun || uses.length === 0) return store.transact({ writes: [write], dryRun }).then(() => null);
    const reason = `alert receivers send the secret ${uses.join(', ')}`.slice(0, 200);
    return (await store.requestApproval({ writes: [write, { kind: 'put', key: APPROVAL, value: uses }] }, reason))
      .request;
  }

  async endSilence(id: string, principal: Principal, dryRun: boolean): Promise<void> {
    await this.#platform.store.transact({
      writes: [{ kind: 'delete', key: SILENCES + id }, attribution(this.#platform, SILENCE + id, principal)],
      dryRun,
    });
  }

  /** Returns the alert settings that the current settings replaced. Throws if this node has no record of any. */
  async previous(): Promise<AlertSettings> {
    await this.#platform.store.get(SETTINGS);
    this.#observe();
    const current = storedIn(this.#platform)?.settings;
    const previous = this.#history.find(
      NAME,
      (raw) => JSON.stringify(settingsIn(raw) ?? current) !== JSON.stringify(current),
    );
    if (previous !== undefined) return fromStored(storedSettings.parse(previous));
    throw new Fault(errors.alertRuleNotFound, 'this node has no earlier alert rules', {
      next: 'Run the command on a node that was a member when they were applied. An empty file returns to the built-in rules.',
    });
  }

  async revert(
    request: { readonly node: string; readonly since: number; readonly dryRun: boolean },
    principal: Principal,
  ): Promise<RevertReport> {
    const { store, authority } = this.#platform;
    await store.get(SETTINGS);
    this.#observe();
    const currentOf = (name: string): Stored['raw'] | null =>
      (name === NAME
        ? storedIn(this.#platform)?.raw
        : this.#silences().find(({ key }) => SILENCE + key === name)?.value) ?? null;
    // A revert makes a new revision, which no approval covers.
    const restored = storedOf({ value: this.#history.planRevert(request, currentOf).wanted.get(NAME), revision: -1 });
    const report = await this.#history.revert({ ...request, what: NAME }, currentOf, async (name, raw) => {
      if (raw !== null)
        await store.transact({
          writes: [{ kind: 'put', key: keyOf(name), value: raw }, attribution(this.#platform, name, principal)],
        });
      else
        await (name === NAME
          ? this.apply(NO_SETTINGS, principal, false)
          : this.endSilence(name.slice(SILENCE.length), principal, false));
      authority.record(principal, { code: 'ALERT_RULES_CHANGED', text: 'a change to the alert rules was reverted' });
    });
    if (
      restored === undefined ||
      !restored.settings.receivers.some(hasSecret) ||
      mayUseSecrets(this.#platform, restored)
    )
      return report;
    const skip = {
      name: 'the approval of alert receivers with a secret',
      reason: `they get nothing without it. ${ADOPT.next}`,
    };
    return { ...report, skipped: report.skipped + 1, skips: [skip, ...report.skips] };
  }

  dependants(holder: Holder): Dependant[] {
    const stored = storedIn(this.#platform);
    const ends = stored !== undefined && dependsOn(stored.author, holder) && sendsAnything(stored.settings);
    const adoption = { method: 'alerts.adopt', input: {} } as const;
    return ends ? [{ what: 'the delivery of alerts', ends, next: 'robonet alerts adopt', adoption }] : [];
  }

  /** Why neither alerts nor the heartbeat are sent, or null. */
  get suspension(): string | null {
    const stored = storedIn(this.#platform);
    return stored === undefined || !sendsAnything(stored.settings)
      ? null
      : this.#platform.authority.rightsOf(stored.author, stored.subject).ended;
  }

  problems(): readonly Problem[] {
    const now = this.#platform.clock.now().wall;
    const long = this.#silences().filter(
      ({ value: { rule, aid, until } }) => rule === null && aid === null && until > now + LONG_SILENCE_MS,
    );
    const silenced = long.map(({ key, value: { by, until } }): Problem => ({
      code: 'ALERT_SILENCE',
      severity: 'notice',
      scope: 'mesh',
      subject: key,
      text: `${by} has silenced all alerts for ${String(Math.round((until - now) / DAY))} more days`,
      ...advise`To end that, run ${remedy('repairs', `alerts unsilence ${key}`, ['alerts.unsilence', { id: key }], { role: 'user' })}.`,
    }));
    return [...silenced, ...this.#receiverProblems()];
  }

  #silences(): readonly Entry<Silence>[] {
    return this.#platform.store.at(SILENCES, silenceRecord).local.list('').entries;
  }

  #receiverProblems(): readonly Problem[] {
    const stored = storedIn(this.#platform);
    if (stored === undefined) return [];
    const ended = this.suspension;
    const suspended = { code: 'ALERT_RECEIVERS_SUSPENDED', severity: 'warning', scope: 'mesh', ...ADOPT } as const;
    if (ended !== null) return [{ ...suspended, text: `no alerts are sent: ${ended}` }];
    if (!stored.settings.receivers.some(hasSecret)) return [];
    if (!mayUseSecrets(this.#platform, stored))
      return [{ ...suspended, text: 'alert receivers with a secret get nothing until that is approved' }];
    if (stored.author !== undefined) return [];
    return [
      {
        ...suspended,
        code: 'ALERT_RULES_NO_AUTHOR',
        severity: 'notice',
        text: 'an alert receiver uses a secret, and has no author',
      },
    ];
  }

  async #inherit(): Promise<void> {
    const { store, node } = this.#platform;
    const file = inheritedIn(this.#platform);
    if (file.isInUse) return;
    // Without a quorum, fall back to this node's copy of the store.
    if (node.credentials.meshId() !== '' && storedIn(this.#platform) === undefined)
      await store.get(SETTINGS).catch(() => undefined);
    file.writeJson(storedIn(this.#platform)?.subject ?? '');
  }

  #observe(): void {
    const stored = storedIn(this.#platform);
    if (stored !== undefined) this.#history.observe({ ...stored, name: NAME, value: stored.raw });
    for (const { key, revision, value } of this.#silences())
      this.#history.observe({
        name: SILENCE + key,
        revision,
        value,
        author: value.author,
        subject: silenceSubject(key, value),
      });
    this.#history.observeDeletions();
  }
}

export function secretUsesOf(settings: AlertSettings): string[] {
  return settings.receivers.flatMap((receiver) =>
    'secret' in receiver && receiver.secret !== undefined
      ? [`${receiver.secret} to ${URL.parse(receiver.url)?.host ?? ''}`]
      : [],
  );
}
