/** What nodes ask of each other. Both ends of the transport know these types. */

import type { ClusterNodeView, RepairOutcome } from '../../client/documents/cluster-documents.js'
import type { Bucket, DayDigests, ErrorCode, HeldBuckets, LogPiece } from '../../engine/index.js'
import type { Message, NodeId } from '../raft/messages.js'

export const PATH_PREFIX = '/cluster/v1'
/** Of what the requests and the changes in the Raft log mean, see cluster-level.ts. */
export const PROTOCOL_VERSION = 5
/** That of the first release with clusters. Every later version speaks it too. */
export const OLDEST_VERSION = 4

/** A member, and where it was heard last. By now another one may listen there, so a request names whom it is for. */
export interface Peer {
  readonly node: NodeId
  readonly address: string
}

/** Each request of a member names who asks. Each answer comes from the node that was asked, so it needs no such thing. */
export interface Sender {
  readonly cluster: string
  readonly node: NodeId
  /** Where other nodes reach it. */
  readonly address: string
  /** It has applied the Raft log up to here. */
  readonly appliedIndex: number
  /** It has all records whose writers had not applied the Raft log up to here. */
  readonly settledIndex: number
  /** Its stamp clock. */
  readonly clock: bigint
  /** Its wall clock, in milliseconds since 1970. */
  readonly wallClockMs: number
  /** The leader that it hears; 0 = none, or it does not say. */
  readonly leader: NodeId
  /** The newest version of the protocol that it speaks. */
  readonly version: number
  /** The version of this request: as far as the node knows, all members of its cluster speak it. */
  readonly level: number
}

/** A node that belongs to no cluster yet. */
export function newcomerAt(address: string): Sender {
  const state = { appliedIndex: 0, settledIndex: 0, clock: 0n, wallClockMs: 0, leader: 0 }
  return { cluster: '', node: 0, address, ...state, version: PROTOCOL_VERSION, level: OLDEST_VERSION }
}

export interface LogRequest {
  /** Whose log. A node also hands on what it has of the log of a node that is away. */
  readonly origin: NodeId
  /** Everything up to here is on the asking node's disk. */
  readonly after: bigint
  readonly byteCountMax: number
  /** How long the answer may wait for new records. */
  readonly waitMs: number
}

export interface LogAnswer extends LogPiece {
  /** The last record of the log that is for other nodes. */
  readonly end: bigint
  /** Whoever wrote a record behind `through` had applied the Raft log up to here; 0 = not known. */
  readonly settledIndex: number
  /** The reader stores the records after it has applied the Raft log up to here: it then knows their databases. */
  readonly schema: number
  /** For the log of a node that was removed: the answering node has stored all that it gets of it. Absent: not known. */
  readonly isFinal?: boolean
}

/** What a node has of the logs of all nodes, its own too. */
export type Positions = readonly (readonly [NodeId, bigint])[]

/** What a node has of everything that moves between nodes. */
export interface Holdings {
  readonly positions: Positions
  /** Of the Raft log. What the nodes agreed on is there on more than half of them, before they have all applied it. */
  readonly lastIndex: number
  /** The node has lost records of its WAL, so it may lack rows that it has confirmed. */
  readonly isIncomplete?: true
}

export interface BucketRequest {
  /** What the asking node has. The asked one waits a moment until it has as much. */
  readonly least: Positions
  /** Null = all. */
  readonly wanted: readonly Bucket[] | null
}

/** Files that the asked node holds for the asking one. `BucketFiles` follow with the first download. */
export interface BucketOffer extends Pick<HeldBuckets, 'appliedIndex' | 'clock'> {
  /** All records up to there are in the files. */
  readonly positions: Positions
  /** The node has lost records of its WAL, and names no positions. */
  readonly isIncomplete?: true
  /** Nodes of whose logs this one gets no more records, because they are cut. Absent: none. */
  readonly cut?: readonly NodeId[]
}

export interface DigestRequest {
  /** As in `BucketRequest`. */
  readonly least: Positions
  /** The asked node has applied the Raft log up to here. */
  readonly appliedIndex: number
  readonly isNow: boolean
}

export interface DigestAnswer {
  /** What the node had before it made the list. */
  readonly positions: Positions
  readonly appliedIndex: number
  /** Of the digests. */
  readonly version: string
  readonly digests: DayDigests
}

/** What an operator asks of one node. */
export interface RepairRequest {
  /** The node that is right, whatever the others have; null = what more than half have. */
  readonly from: NodeId | null
}

export interface JoinRequest {
  /** Made by the new node, so that a repeated request does not add it twice. */
  readonly token: string
  readonly address: string
  /** Null: the node is new. Otherwise it has read the logs, and asks to vote. */
  readonly node: NodeId | null
}

export type JoinAnswer =
  | {
      readonly kind: 'member'
      readonly cluster: string
      readonly node: NodeId
      readonly addresses: [NodeId, string][]
    }
  /** Ask this one, the leader. */
  | { readonly kind: 'elsewhere'; readonly address: string }
  /** The asked node belongs to no cluster, either. */
  | { readonly kind: 'none' }

export interface ProposalAnswer {
  /** Of the change in the Raft log; null when this node does not lead, and nothing has happened. */
  readonly index: number | null
  /** Why every node refuses the change; absent when it is made. */
  readonly fault?: { readonly code: ErrorCode; readonly message: string }
}

/** A node's side that answers. Errors are HyperbyteErrors, and reach the asking node as such. */
export interface NodeRequests {
  /** Nodes that do not speak this version are refused. */
  readonly level: number
  /** Throws `conflict` for a node of another cluster, and for a request that is `to` another node. */
  greet(sender: Sender, to: NodeId): void
  /** Resolves with the answer, if there is one at once. */
  takeMessages(from: NodeId, messages: readonly Message[]): Promise<readonly Message[]>
  /** Null when the log is cut where the reader needs it. */
  readLog(reader: NodeId, request: LogRequest): Promise<LogAnswer | null>
  readHoldings(): Promise<Holdings>
  /** An earlier offer to `reader` ends. */
  offerBuckets(reader: NodeId, request: BucketRequest): Promise<BucketOffer>
  /** A file of the last offer; 0 = the list of buckets, a line of JSON each. */
  readOffered(reader: NodeId, file: number): AsyncIterable<Uint8Array>
  endOffer(reader: NodeId): void
  /** Throws `unavailable` when it does not have what is asked for soon. */
  readDigests(request: DigestRequest): Promise<DigestAnswer>
  /** Compares the node with the others at once, and corrects its points. */
  repair(request: RepairRequest): Promise<RepairOutcome>
  propose(data: string): Promise<ProposalAnswer>
  join(request: JoinRequest): Promise<JoinAnswer>
  /** The asked node leaves the cluster, after the others have its records. */
  leave(): Promise<void>
  /** For the leader: takes `node` out at once. */
  remove(node: NodeId): Promise<void>
  view(): Promise<ClusterNodeView>
}
