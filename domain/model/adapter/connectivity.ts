import type { Access, Member } from './member.ts';

/** How clients reach a member. */
export interface ConnectivityCapability<Settings> {
  /** The port on which members serve a test's own client. If omitted, the test must specify it. */
  readonly clientPort?: number | undefined;
  /** Returns the `username`, `password` and `tls` that such a client needs for a member that hearsay started. */
  clientAccess?(member: Member<Settings>): Access;
  /** Set if the adapter's clients honour a member's `tls`. If omitted, hearsay rejects a request to use TLS. */
  readonly hasClientTls?: true | undefined;
  /** The flag to suggest if a member listens only on loopback, so that it accepts connections from other machines. */
  readonly listenFlag?: string | undefined;
}
