import type { VolumeView } from './schemas.ts';

/** Whether another node is online and has an undamaged copy of the volume. */
export const hasCopy = ({ copies }: VolumeView): boolean =>
  copies.some(({ isOnline, snapshotAt, isDamaged }) => isOnline && snapshotAt !== null && isDamaged !== true);
