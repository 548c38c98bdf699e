/** What a node lacks to take over the existing services, and the approved operation that supplies it. */
import { secretTitles } from '#mesh/approvals/secret-titles.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { AUTHORITY_SECRET } from '#agent/features/deploy/ingress/public/https.ts';
import { certificateSecret } from '#agent/features/deploy/ingress/public/publication.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import { NO_RESTIC_SKILL, REPLICATION_SKILL } from '#agent/features/deploy/volumes/public/support.ts';
import type { Problem } from '#agent/platform/feature.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { advise } from '#core/errors/advice.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { withKnownLabels } from '../cluster/remote-apps.ts';
import type { NodeNeeds } from '../public/schemas.ts';
import { isSelected, matches } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { shareSources } from '../records/stored-source.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { preparationRequests } from '../public/preparation-requests.ts';

export class Preparation {
  readonly #parts: Parts;
  readonly #secrets: Secrets;

  constructor(parts: Parts, secrets: Secrets) {
    this.#parts = parts;
    this.#secrets = secrets;
  }

  /**
   * Returns the packages and secrets that a node lacks. `appsOnly` leaves out the packages, and the secrets whose
   * readers a person has chosen.
   */
  needsOf(node: NodeView, appsOnly: boolean, replaces?: string): NodeNeeds {
    const { platform, records, nodes } = this.#parts;
    const skills = node.capabilities?.skills ?? [];
    const wanted = new Set(
      platform.features.flatMap((each) => each.failoverSecrets?.(platform.platformOf(each)) ?? []),
    );
    // The loop below adds the private values that are still in use.
    for (const name of replaces === undefined ? [] : this.#secrets.readableBy(replaces))
      if (appOfSecret(name) === undefined) wanted.add(name);
    // Every proxy gets this key, but a backup needs a reader of the secret.
    if (!appsOnly) wanted.add(AUTHORITY_SECRET);
    // A remote device takes nothing over, and serves no HTTPS.
    if (isRemote(node)) wanted.clear();
    let packages = !appsOnly && skills.includes(NO_RESTIC_SKILL);
    for (const {
      key: name,
      value: { spec },
    } of records.all()) {
      const lacksPodman = spec.containers !== undefined && !skills.includes(CONTAINERS_SKILL);
      const mayRun =
        (isRemote(node) ? matches(node, spec) : isSelected(node, spec)) || spec.on.some((aid) => aid === replaces);
      if (!mayRun || (appsOnly && (lacksPodman || spec.containers === undefined))) continue;
      packages ||= !appsOnly && (lacksPodman || (hasVolumes(spec) && !skills.includes(REPLICATION_SKILL)));
      // A rollback needs the values of the earlier version.
      const versions = Object.values(records.placementOf(name).versions);
      const earlier = versions.flatMap(({ secrets }) => Object.values(secrets));
      for (const secret of [...Object.values(spec.secrets), ...earlier.filter((each) => !this.#isLost(each))])
        if (!appsOnly || secret.startsWith(`app.${name}.`)) wanted.add(secret);
      if (spec.publish !== undefined && !isRemote(node)) wanted.add(certificateSecret(spec.publish.name ?? name));
    }
    const secrets = [...wanted].flatMap((name) => {
      const readers = this.#secrets.readers(name);
      const from = readers.find((aid) => nodes.isOnline(aid) && nodes.find(aid)?.access?.rights.work !== false) ?? null;
      if (name === AUTHORITY_SECRET && from === null) return [];
      return readers.length === 0 || readers.includes(node.aid) ? [] : [{ name, from }];
    });
    return { node: node.aid, name: node.name, packages, secrets };
  }

  #isLost(secret: string): boolean {
    return this.#secrets.readers(secret).every((aid) => this.#parts.nodes.find(aid) === undefined);
  }

  /**
   * Carries out this node's part of an approved preparation, and returns a summary. The new node installs the packages,
   * and a reader of each secret shares that secret.
   */
  async perform(input: {
    readonly node: string;
    readonly name: string;
    readonly packages: boolean;
    readonly secrets: readonly string[];
  }): Promise<string> {
    const { platform } = this.#parts;
    const self = platform.members.self().aid;
    // The approver saw only the name, so it must match the identity.
    if (platform.members.get(input.node)?.name !== input.name)
      throw new Error(`${input.node} is not the member ${input.name}`);
    if (input.node === self) return input.packages ? (await platform.use('images')).setUp() : '';
    const readable = input.secrets.filter((name) => this.#secrets.readers(name).includes(self));
    for (const name of readable) await this.#secrets.share(name, input.node);
    return [`shared ${secretTitles(readable).join(', ')}`, ...(await this.#shareSources(readable))].join('; ');
  }

  /**
   * Shares the private values of global apps with the matching verified nodes and remote devices that lack them. The
   * approval of a global app covers nodes that join later.
   */
  async shareWithMatching(): Promise<void> {
    const { platform, records, permissions } = this.#parts;
    for (const { key: name, value } of records.all().filter((each) => each.value.spec.mode === 'global')) {
      const { versions, authors } = records.placementOf(name);
      for (const { spec, author } of [
        value,
        ...Object.entries(versions).map(([id, each]) => ({ spec: each, author: authors[id] })),
      ]) {
        const secret = spec.secrets[PRIVATE_VALUES] ?? '';
        if (!secret.startsWith(`app.${name}.`) || spec.mode !== 'global') continue;
        const readers = this.#secrets.readers(secret);
        const verified = platform.members
          .online()
          .filter(({ access }) => access?.admission === 'verified' && access.rights.work);
        const sender = readers.find((aid) => verified.some((node) => node.aid === aid));
        if (sender !== platform.members.self().aid) continue;
        const lacks = (node: NodeView): boolean =>
          !readers.includes(node.aid) &&
          matches(node, spec) &&
          node.capabilities?.skills.includes(CONTAINERS_SKILL) === true;
        const devices = platform.members.online().filter((node) => isRemote(node) && node.access?.rights.own === true);
        const known = await Promise.all(devices.filter(lacks).map((node) => withKnownLabels(platform, node)));
        const lacking = [...verified, ...known].filter(lacks);
        if (lacking.length === 0 || permissions.refusal(name, spec, author, 1) !== null) continue;
        for (const { aid } of lacking) await this.#secrets.share(secret, aid);
        if (!lacking.every(isRemote)) await this.#shareSources([secret]);
      }
    }
  }

  /**
   * Shares the sources of the apps whose private values were shared, and returns the failures. An app can fail over
   * without its source, so a failure does not stop the operation.
   */
  async #shareSources(shared: readonly string[]): Promise<readonly string[]> {
    const { records, nodes } = this.#parts;
    const failures: string[] = [];
    for (const { key: name, value } of records.all()) {
      const secret = value.spec.secrets[PRIVATE_VALUES] ?? '';
      if (!shared.includes(secret) || !secret.startsWith(`app.${name}.`)) continue;
      const readers = this.#secrets
        .readers(secret)
        .filter((aid) => nodes.find(aid) !== undefined && !isRemote(nodes.find(aid)));
      await this.#shareSource(name, readers).catch((error: unknown) =>
        failures.push(`not the source of ${name}: ${messageOf(error)}`),
      );
    }
    return failures;
  }

  async #shareSource(name: string, readers: readonly string[]): Promise<void> {
    const { platform, records, nodes } = this.#parts;
    const { dataKeys } = this.#secrets;
    for (const key of records.sealingOf(name).keys)
      for (const aid of readers)
        if (nodes.isOnline(aid) && !dataKeys.readers(key).includes(aid)) await dataKeys.share(key, aid);
    await shareSources(platform, records, name, readers);
  }

  problems(): readonly Problem[] {
    return [...this.#unprepared(), ...this.#unfinishedReplacement()];
  }

  #unfinishedReplacement(): readonly Problem[] {
    const { platform, records, nodes } = this.#parts;
    const { aid, name } = platform.members.self();
    const isFormerSelf = (node: string): boolean =>
      nodes.find(node) === undefined && platform.node.credentials.findRemoved(node)?.name === name;
    const apps = records.all().flatMap(({ key, value: { spec } }) => {
      if (spec.on.some(isFormerSelf)) return key;
      const secret = spec.secrets[PRIVATE_VALUES] ?? '';
      return this.#isLost(secret) && this.#secrets.readers(secret).some(isFormerSelf) ? `the passwords of ${key}` : [];
    });
    if (apps.length === 0) return [];
    const restore = remedy('repairs', `node restore ${name}`, ['config.change', { restore: aid }], {
      role: 'admin-key',
    });
    const text = `its former identity still has ${apps.join(', ')}`;
    return [{ code: 'BOARD_REFLASHED', severity: 'warning', text, ...advise`Run ${restore}.` }];
  }

  #unprepared(): readonly Problem[] {
    const self = this.#parts.platform.members.self();
    const isMeantToHost =
      self.access?.admission === 'verified' &&
      !isRemote(self) &&
      self.capabilities?.sleeps !== true &&
      this.#parts.platform.settings.tasks;
    if (!isMeantToHost) return [];
    const needs = this.needsOf(self, true);
    const names = needs.secrets.map(({ name }) => name);
    const [first] = preparationRequests(needs);
    if (names.length === 0 || first === undefined) return [];
    const text = `it cannot take over every app and backup, because it cannot read ${secretTitles(names).join(', ')}`;
    const prepare = remedy('repairs', `node prepare ${self.name}`, ['approvals.request', first.operation], {
      role: 'admin-key',
    });
    return [{ code: 'NODE_UNPREPARED', severity: 'notice', text, ...advise`Run ${prepare}.` }];
  }
}
