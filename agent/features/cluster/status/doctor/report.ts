/** The findings of `doctor`, one for each check, in the order of the checks. */
import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { doctorReport } from '../public/outputs.ts';

export type DoctorReport = JsonOf<typeof doctorReport>;

/** The result of one check. */
export type Finding = DoctorReport['findings'][number];

export type FindingLevel = Finding['level'];
