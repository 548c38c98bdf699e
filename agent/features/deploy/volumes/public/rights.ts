import type { Right } from '#core/errors/lacking-rights.ts';

/** The right to list, copy and export the files of a service's volumes, which takes a command many calls. */
export const rightToRead = (service: string): Right => ({
  // The volumes `SERVICE@NODE` belong to the service.
  action: `read the files in the volumes of ${service.replace(/@.*/, '')}`,
  isComplete: true,
});
