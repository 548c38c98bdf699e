/** Site signatures. Each voter holds a site signing key and signs only what the leader requests; the leader collects the signatures. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { SignKey } from '#core/crypto/crypto.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { isBacked, signStand, type Stand } from '#mesh/federation/backing.ts';
import type { VoterSignature } from '#mesh/federation/entries.ts';
import {
  readSiteKeys,
  type SiteKeys,
  type SiteSignature,
  signSiteKeys,
  writeSiteKeys,
} from '#mesh/federation/site-keys.ts';
import { encodeFields, type Fields, readFields } from '#mesh/hcth/fields.ts';
import { aidText, parseAid } from '#mesh/hcth/identity-text.ts';
import type { BorderPort } from './border-port.ts';

const ASK_MS = 5 * SECOND;
const NOTHING = new Uint8Array(0);

export class SiteSigner {
  readonly #port: BorderPort;
  #key: SignKey | null = null;

  constructor(port: BorderPort) {
    this.#port = port;
  }

  get #seat(): SignKey {
    this.#key ??= this.#port.crypto.signKey(this.#port.siteKeySeed());
    return this.#key;
  }

  /** Handles `site.seat`: returns this voter's public site signing key. */
  readonly onKeyRequest = (): Uint8Array => this.#seat.publicKey.slice();

  /**
   * Handles `site.sign`: signs a new list of site keys. It first asks each voter for its key, because the leader could
   * have substituted keys of its own.
   */
  readonly onSign = async (body: Uint8Array, from: string): Promise<Uint8Array> => {
    this.#mustLead(from);
    const { crypto } = this.#port;
    const self = this.#port.self();
    const seats = readSiteKeys(crypto, this.#port.sites()?.seats ?? null, body);
    const keys = await this.#keys();
    const isAll =
      seats?.keys.length === keys.length && keys.every((key) => seats.keys.some((seat) => bytesEqual(seat, key)));
    if (self === null || !isAll) throw new Fault(ERROR_CODE.federationNotSigned, 'the list is not that of all voters');
    return encodeFields({
      ...this.#word(signSiteKeys(crypto, this.#seat, body)),
      m: signSiteKeys(crypto, self.signKey, body),
    });
  };

  /** Handles `site.stand`: signs that the leader represents the mesh on one federation connection. */
  readonly onStand = (body: Uint8Array, from: string): Uint8Array => {
    this.#mustLead(from);
    const seats = this.#port.sites()?.seats;
    const fields = readFields(body);
    const stand = { line: fields.bytes('l', 32), to: fields.bytes('t', 32), challenge: fields.bytes('c', 32) };
    const isKnown = this.#port.sites()?.known.has(aidText(stand.to)) === true;
    if (seats == null || !fields.sound || !isKnown)
      throw new Fault(ERROR_CODE.federationNotSigned, 'no such mesh is known here');
    return encodeFields(this.#word(signStand(this.#port.crypto, this.#seat, seats, stand)));
  };

  #word(sig: Uint8Array): { readonly k: Uint8Array; readonly s: Uint8Array } {
    return { k: this.#seat.publicKey, s: sig };
  }

  #mustLead(from: string): void {
    if (!this.#port.nodes().some(({ aid, leader }) => leader && aid === from))
      throw new Fault(ERROR_CODE.federationNotSigned, 'only the leader can sign for the mesh');
  }

  get #voters(): readonly string[] {
    return this.#port.nodes().flatMap(({ aid, voter }) => (voter ? [aid] : []));
  }

  async #ask(
    voter: string,
    verb: string,
    body: Uint8Array,
    own: (body: Uint8Array, from: string) => Promise<Uint8Array> | Uint8Array,
  ): Promise<Uint8Array> {
    const isSelf = this.#port.nodes().some(({ aid, self }) => self && aid === voter);
    return isSelf ? own(body, voter) : (await this.#port.call(voter, verb, body, ASK_MS)).slice();
  }

  /** Collects a majority's signatures for one connection, or fewer if fewer voters answer. */
  async stand(stand: Stand): Promise<readonly SiteSignature[]> {
    const seats = this.#port.sites()?.seats;
    if (seats == null) return [];
    const body = encodeFields({ l: stand.line, t: stand.to, c: stand.challenge });
    const words: SiteSignature[] = [];
    await new Promise<unknown>((enough, failed) => {
      const asked = this.#voters.map(async (voter) => {
        const fields = readFields(await this.#ask(voter, 'site.stand', body, this.onStand).catch(() => NOTHING));
        const word = readWord(fields, seats);
        if (word !== undefined && fields.sound) words.push(word);
        if (words.length >= seats.threshold && isBacked(this.#port.crypto, seats, stand, words)) enough(null);
      });
      Promise.all(asked).then(enough, failed);
    });
    return [...words];
  }

  /** Whether the site keys are those of the current voters. */
  async areSeated(): Promise<boolean> {
    const seats = this.#port.sites()?.seats;
    if (seats == null) return false;
    const keys = await this.#keys();
    return keys.length === seats.keys.length && keys.every((key) => seats.keys.some((seat) => bytesEqual(seat, key)));
  }

  async #keys(): Promise<readonly Uint8Array[]> {
    return Promise.all(this.#voters.map(async (voter) => this.#ask(voter, 'site.seat', NOTHING, this.onKeyRequest)));
  }

  /** Creates the mesh's federation identity, or updates its keys to the current voters. All of them must be online. */
  async seat(): Promise<void> {
    const { crypto, entropy } = this.#port;
    const before = this.#port.sites()?.seats ?? null;
    const keys = await this.#keys();
    const body = writeSiteKeys(before, keys, entropy(16));
    const list = readSiteKeys(crypto, before, body);
    const words: SiteSignature[] = [];
    const voters: VoterSignature[] = [];
    await Promise.all(
      this.#voters.map(async (voter) => {
        const fields = readFields(await this.#ask(voter, 'site.sign', body, this.onSign));
        // Other meshes verify the new list with the previous one.
        const word = readWord(fields, before ?? list);
        const aid = parseAid(voter);
        const sig = fields.bytes('m', 64);
        if (word !== undefined) words.push(word);
        if (aid !== undefined) voters.push({ aid, sig });
      }),
    );
    await this.#port.enter({ kind: 'site-seats', event: { body, words }, voters });
  }
}

function readWord(fields: Fields, seats: SiteKeys | undefined): SiteSignature | undefined {
  const key = fields.bytes('k', 32);
  const sig = fields.bytes('s', 64);
  const seat = seats?.keys.findIndex((known) => bytesEqual(known, key)) ?? -1;
  return seat < 0 ? undefined : { seat, sig };
}
