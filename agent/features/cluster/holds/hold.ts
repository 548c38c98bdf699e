/** A lock that a program keeps while it must not be interrupted. */
export interface Hold {
  /** The hold's ID. It stays the same while a lock is kept, and differs when the lock is taken again. */
  readonly id: string;
  /** The app that keeps the hold, or null for a program on the host. */
  readonly app: string | null;
  /** A description of who keeps the hold, such as "container driver", or a program's name and its reason. */
  readonly holder: string;
}
