import '../test/install-extensions.testkit.ts';
import { builtinProtocols } from './protocol-registry.ts';

/** The built-in protocols and workloads that plans may use. */
export const PLAN_CATALOG = builtinProtocols().catalog;

/** The built-in protocols and checkers needed to check a history. */
export const ANALYZER_DEPENDENCIES = builtinProtocols().analyzerDeps;
