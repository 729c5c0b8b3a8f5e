/** Makes the next list of members. One change at a time: Raft asks for that. */

import type { Members, NodeId } from '../raft/messages.js'

/** A new node begins as a learner. Its number is above all that there ever were. */
export function withNewLearner(members: Members): { readonly id: NodeId; readonly members: Members } {
  const { voters, learners, removed = [] } = members
  const id = Math.max(0, ...voters, ...learners, ...removed) + 1
  return { id, members: { ...members, learners: [...learners, id] } }
}

export function withVoter(members: Members, id: NodeId): Members {
  const { voters, learners } = members
  return { ...members, voters: [...voters, id], learners: learners.filter((learner) => learner !== id) }
}

export function withoutNode(members: Members, id: NodeId): Members {
  const { voters, learners, removed = [] } = members
  const isOther = (node: NodeId): boolean => node !== id
  return { ...members, voters: voters.filter(isOther), learners: learners.filter(isOther), removed: [...removed, id] }
}
