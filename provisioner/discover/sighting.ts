/** The sightings that a scan's sources report, and the rows merged from them. All of it is unauthenticated. */
import type { AgentProperties } from './mdns/txt.ts';

export type Sighting =
  /** Some packet arrived from this address. */
  | { readonly kind: 'heard'; readonly address: string }
  | {
      readonly kind: 'service';
      readonly address: string;
      readonly type: string;
      readonly host: string | null;
      readonly port: number | null;
      readonly agent: AgentProperties | null;
    }
  | { readonly kind: 'name'; readonly address: string; readonly name: string }
  | { readonly kind: 'neighbour'; readonly address: string; readonly mac: string }
  | { readonly kind: 'ssh'; readonly address: string; readonly banner: string }
  | { readonly kind: 'no-ssh'; readonly address: string; readonly why: 'refused' | 'silent' | 'not-ssh' };

/** A machine's classification in a scan. */
export type Standing = 'member' | 'foreign' | 'pending' | 'candidate' | 'unreachable';

/** One machine, put together from all its sightings. */
export interface HostRow {
  /** The IP address to connect to, chosen from `addresses`. */
  readonly address: string;
  readonly addresses: readonly string[];
  readonly standing: Standing;
  /** The reason for the machine's `standing`, as a sentence fragment. */
  readonly because: string;
  readonly name: string | null;
  readonly mac: string | null;
  readonly maker: string | null;
  readonly os: string | null;
  readonly arch: string | null;
  readonly sshPort: number | null;
  readonly sshBanner: string | null;
  readonly agent: AgentProperties | null;
}
