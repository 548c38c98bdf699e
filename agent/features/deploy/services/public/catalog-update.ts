/** What a catalogue would change in an app that follows it. */

export interface CatalogUpdate {
  readonly compose: string;
  /** The private variables that the update adds. */
  readonly variables: Readonly<Record<string, string>>;
  /** The new image of each container whose image changes, by container name. */
  readonly images: Readonly<Record<string, string>>;
  /** Whether anything besides `images` changes. */
  readonly changesSettings: boolean;
  /** The fields in which the owner's value stays, although the catalogue's has changed. */
  readonly kept: readonly string[];
}

/** Merges a catalogue's changes into an app's Compose file. Resolves to undefined if it has none. */
export type CatalogUpdates = (name: string, compose: string) => Promise<CatalogUpdate | undefined>;
