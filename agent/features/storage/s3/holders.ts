/** Who was shown the mesh's S3 credentials. They are refused once any of these has lost their rights, until they are rotated. */
import * as z from 'zod';
import { type Author, authorSchema } from '#agent/platform/authority/author.ts';
import { advise } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { type Dependant, dependsOn, type Holder } from '#agent/platform/authority/dependants.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { endOfHolders, withHolder } from '#agent/platform/authority/key-holders.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';

const SUBJECT = 'S3 credentials';
const ROTATE = remedy('repairs', 'store s3 --rotate', ['s3.enable', { rotate: true }]);
export const ROTATION_ADVICE = advise`Run ${ROTATE}, and give your S3 clients the new credentials.`;

export class CredentialHolders {
  readonly #platform: Platform;
  readonly #record: FeatureStore<readonly Author[]>;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#record = platform.store.at<readonly Author[]>('trusted/holders', z.array(authorSchema));
  }

  /** Why the credentials are refused, or null. */
  get ended(): string | null {
    return endOfHolders(this.#platform.authority, this.#list, SUBJECT);
  }

  /** Whether the credentials have been shown to somebody and are still accepted. */
  get areInUse(): boolean {
    return this.#list.length > 0 && this.ended === null;
  }

  async add(principal: Principal, areNew: boolean): Promise<void> {
    const { authority } = this.#platform;
    // An undo must not forget somebody who was shown the credentials that stay.
    const writer = areNew ? this.#record.as(principal) : this.#record;
    for (;;) {
      const entry = this.#record.local.get('');
      const before = areNew ? [] : (entry?.value ?? []);
      const holders = withHolder(authority, before, authority.forAdminWork(principal), SUBJECT);
      if (holders === before || (await writer.put('', holders, { ifRevision: entry?.revision ?? 0 })).succeeded) return;
      await this.#record.get('');
    }
  }

  /** `isDerivable` is true if the holder is a node with the key from which the credentials are derived. */
  dependants(holder: Holder, isDerivable: boolean): Dependant[] {
    const ends = this.#list.some((author) => dependsOn(author, holder));
    return ends || (isDerivable && this.areInUse) ? [{ what: `the ${SUBJECT}`, ends, next: ROTATE.command }] : [];
  }

  problems(): readonly Problem[] {
    const { ended } = this;
    return ended === null
      ? []
      : [
          {
            code: 'S3_CREDENTIALS_ENDED',
            severity: 'warning',
            scope: 'mesh',
            text: `the ${SUBJECT} are refused: ${ended}`,
            ...ROTATION_ADVICE,
          },
        ];
  }

  get #list(): readonly Author[] {
    return this.#record.local.get('')?.value ?? [];
  }
}
