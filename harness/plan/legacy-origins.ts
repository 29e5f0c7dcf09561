/** Plans of earlier releases have a fault's origin only as the start of its ID. */
import { originField } from '../../nemesis/arguments.ts';
import { CLI_NEMESES, type PlannedFault } from '../../nemesis/registry.ts';
import { SECOND_FAULT } from '../model/fault.ts';

const ORIGINS = [...CLI_NEMESES.map(({ type }) => type), SECOND_FAULT];

export const withOrigins = (faults: readonly PlannedFault[]): PlannedFault[] =>
  faults.map((fault) => {
    const origin = fault.id.replace(/-\d+$/, '');
    return fault.origin === undefined && ORIGINS.includes(origin) ? { ...fault, ...originField(origin, fault) } : fault;
  });
