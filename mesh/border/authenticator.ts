/**
 * Authenticates a connection between meshes. The caller first names its mesh and proves its voters' support; only then does the other side. An unknown caller
 * therefore learns nothing about this mesh.
 *
 * Caller: meet, receive the challenge, prove (its voters sign), receive the proof.
 * Callee: check that the site is known, verify its proof, answer with its own (its voters sign).
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { isBacked } from '#mesh/federation/backing.ts';
import { followSiteKeys, type SiteSignature } from '#mesh/federation/site-keys.ts';
import { type Aid, type AidText, aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import type { BorderCore } from './core.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';
import type { SiteConnection } from './site-connection.ts';
import { encodeChallenge, encodeMeeting, encodeProof, readChallenge, readMeeting, readProof } from './messages.ts';
import type { Neighbour } from './neighbour.ts';
import type { Applicant } from './step.ts';

export class Authenticator {
  readonly #core: BorderCore;
  /** The ephemeral identity of this end of all connections. */
  readonly #end: Aid;
  readonly #up: (line: SiteConnection, neighbour: Neighbour) => void;
  /** The meshes that have asked to federate but have not been added here, by identity. */
  readonly applicants = new Map<AidText, Applicant>();
  #nextEventAt: Millis = 0;

  constructor(core: BorderCore, end: Aid, up: (line: SiteConnection, neighbour: Neighbour) => void) {
    this.#core = core;
    this.#end = end;
    this.#up = up;
  }

  /** Starts authentication on a dialled connection. */
  begin(line: SiteConnection): void {
    const wanted = this.#core.siteOf(line);
    const { home } = this.#core;
    if (wanted === undefined || home === null) return line.session.close('SHUTDOWN');
    const { name, sites } = home;
    line.call(
      'site.meet',
      encodeMeeting({ wanted: wanted.site.aid, siteKeyLog: sites.siteKeyLog, challenge: line.challenge, name }),
    );
  }

  onMeet(line: SiteConnection, id: number, body: Uint8Array): void {
    const meeting = readMeeting(body);
    const { own, crypto } = this.#core;
    if (meeting === undefined || line.hasMet || line.session.initiator)
      return this.#core.misbehaved(line, 'its introduction is malformed');
    line.hasMet = true;
    if (own === null || !bytesEqual(meeting.wanted, own)) return line.refuse(id, 'not-here');
    // The first key list identifies the mesh. Verify the rest only for a known mesh, because that is costly and anyone can send them.
    const site = followSiteKeys(crypto, meeting.siteKeyLog.slice(0, 1))?.site;
    const isKnown = site !== undefined && this.#core.neighbours.has(aidText(site));
    if (site !== undefined && !isKnown) {
      this.#remember(site, meeting.name, addressText(line.session.remote));
      return line.refuse(id, 'unknown-site');
    }
    const seats = followSiteKeys(crypto, meeting.siteKeyLog);
    if (seats === undefined) return this.#core.misbehaved(line, "its voters' signatures are invalid");
    line.claimed = { seats, challenge: meeting.challenge };
    line.answer(id, encodeChallenge(line.challenge));
  }

  #remember(aid: Aid, name: string, address: string): void {
    const text = aidText(aid);
    const fingerprint = fingerprintOf(aid);
    const { now } = this.#core;
    if (!this.applicants.delete(text) && now.mono >= this.#nextEventAt) {
      this.#nextEventAt = now.mono + LIMITS.applicantsToldMs;
      const words = `the mesh "${name}" (${fingerprint}) wants to federate; to allow it: robonet federation add ${fingerprint}`;
      this.#core.out.events.push({ code: 'SITE_ASKS', severity: 'notice', text: words, site: text });
    }
    this.applicants.set(text, { aid: text, fingerprint, name, address, at: now.wall });
    const [oldest] = this.applicants.keys();
    if (this.applicants.size > LIMITS.applicantsMax && oldest !== undefined) this.applicants.delete(oldest);
  }

  /** Asks the local voters to sign the peer's challenge. */
  onChallenge(line: SiteConnection, body: Uint8Array): void {
    const challenge = readChallenge(body);
    const wanted = this.#core.siteOf(line);
    if (challenge === undefined || wanted === undefined)
      return this.#core.turnAway(line.session, 'IDENTITY_BAD', 'it gives no challenge');
    this.#requestSignatures(line, wanted.site.aid, challenge);
  }

  onProve(line: SiteConnection, id: number, body: Uint8Array): void {
    const proof = readProof(body);
    const { claimed } = line;
    const { own, crypto } = this.#core;
    const end = line.session.peer?.aid;
    if (proof === undefined || claimed === null || own === null || end === undefined || line.proving !== null)
      return this.#core.misbehaved(line, 'it proves what was not asked');
    if (!isBacked(crypto, claimed.seats, { line: end, to: own, challenge: line.challenge }, proof.words))
      return this.#core.turnAway(line.session, 'IDENTITY_BAD', "too few of that mesh's voters have signed");
    line.proving = id;
    this.#requestSignatures(line, claimed.seats.site, claimed.challenge);
  }

  #requestSignatures(line: SiteConnection, to: Aid, challenge: Uint8Array): void {
    this.#core.out.stands.push({ connection: line.session.id, stand: { line: this.#end, to, challenge } });
  }

  /**
   * Continues authenticating connection `id` once the reachable local voters have signed the peer's challenge. `words`
   * holds their signatures.
   */
  onStood(id: number, words: readonly SiteSignature[]): void {
    const line = this.#core.lines.get(id);
    const { seats, home } = this.#core;
    if (line === undefined || seats === null || line.session.state !== 'open') return;
    if (words.length < seats.threshold)
      return this.#core.turnAway(
        line.session,
        'QUORUM_UNREACHABLE',
        `only ${words.length} of this mesh's voters answered; ${seats.threshold} are needed`,
      );
    if (line.session.initiator) return void line.call('site.prove', encodeProof(words));
    const neighbour = line.claimed === null ? undefined : this.#core.neighbours.get(aidText(line.claimed.seats.site));
    if (line.proving === null || neighbour === undefined) return line.session.close('SHUTDOWN');
    line.answer(line.proving, encodeProof(words, home?.sites.siteKeyLog));
    this.#up(line, neighbour);
  }

  /** Verifies the other mesh's proof. */
  onProof(line: SiteConnection, body: Uint8Array): void {
    const proof = readProof(body);
    const wanted = this.#core.siteOf(line);
    const { own, crypto } = this.#core;
    const end = line.session.peer?.aid;
    const seats = proof === undefined ? undefined : followSiteKeys(crypto, proof.siteKeyLog);
    const isIt = seats !== undefined && wanted !== undefined && bytesEqual(seats.site, wanted.site.aid);
    if (
      !isIt ||
      proof === undefined ||
      own === null ||
      end === undefined ||
      !isBacked(crypto, seats, { line: end, to: own, challenge: line.challenge }, proof.words)
    )
      return this.#core.turnAway(
        line.session,
        'IDENTITY_BAD',
        'another mesh answers there, or its signatures are invalid',
      );
    this.#up(line, wanted);
  }

  /** Handles the other mesh's refusal. */
  onRefused(line: SiteConnection, code: string): void {
    const wanted = this.#core.siteOf(line);
    if (wanted !== undefined) {
      wanted.why =
        code === 'unknown-site'
          ? 'it does not know this mesh yet; its owner must run `robonet federation add`'
          : 'another mesh answers at its address';
      wanted.failures = Math.max(wanted.failures, LIMITS.refusalsMin);
    }
    line.session.close('SHUTDOWN');
  }
}
