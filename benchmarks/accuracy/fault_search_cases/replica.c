/* A replicated log for benchmarks/accuracy/fault_search.py: Raft over UDP, with a write-ahead log and lease reads.
 *
 * Usage: replica BUG ID ADDRESS ADDRESS ADDRESS
 *
 * The leader proposes two values per second. A node prints "apply TIME INDEX VALUE" for each committed
 * entry, and the leader prints "read TIME INDEX" whenever it would answer a read from its own state.
 * BUG is "none" or one of the names that are passed to has_bug().
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

enum { NODES = 3, PORT = 7000, MAX_LOG = 4096, BATCH = 64, NO_VOTE = -1 };
enum { HEARTBEAT_MS = 250, LEASE_MS = 1250, ELECTION_MS = 1500, PEER_TIMEOUT_MS = 4000 };
enum role { FOLLOWER, CANDIDATE, LEADER };
enum type { VOTE_REQUEST, VOTE_REPLY, APPEND_REQUEST, APPEND_REPLY };

struct entry { int term, value; };
struct message {
    int type, from, term, index, index_term, commit, count, ok;
    long sent_ms;
    struct entry entries[BATCH];
};
/* A record stores the node's state, and an entry unless its index is 0. The checksums form a chain. */
struct record { int term, vote, commit, index; struct entry entry; unsigned checksum; };
struct peer { struct sockaddr_in address; int next, match; long heard_ms; };

static const char *bug;
static int self, sock, wal;
static struct peer peers[NODES];
static enum role role;
static int term, vote = NO_VOTE, last, commit, applied, ticks, acknowledged_tick;
static struct entry entries[MAX_LOG];
static unsigned checksum;
static long timer_ms, leader_heard_ms, lease_ms;

static bool has_bug(const char *name) { return strcmp(bug, name) == 0; }
static int min(int a, int b) { return a < b ? a : b; }

static long now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void require(bool condition, const char *problem) {
    if (!condition) {
        printf("panic: %s\n", problem);
        exit(1);
    }
}

static unsigned chain(unsigned previous, const struct record *record) {
    return previous * 31 + record->term + record->commit + record->index + record->entry.value + 1;
}

static void persist(int index) {
    struct record record = {term, vote, commit, index, entries[index], 0};
    record.checksum = checksum = chain(checksum, &record);
    require(write(wal, &record, sizeof record) == sizeof record && fsync(wal) == 0, "cannot write the log");
}

static void recover(void) {
    struct record record;
    unsigned expected = 0;
    wal = open("/var/lib/replica.wal", O_RDWR | O_CREAT | O_APPEND, 0600);
    while (read(wal, &record, sizeof record) == sizeof record) {
        expected = chain(expected, &record);
        require(record.checksum == expected, "the log is corrupt");
        term = record.term, vote = record.vote, commit = record.commit;
        /* Bug: a record that replaces an earlier entry is mistaken for a duplicate. */
        if (record.index == 0 || (has_bug("recovery-keeps-old-entries") && record.index <= last))
            continue;
        entries[last = record.index] = record.entry;
    }
    /* Bug: new records start a new chain, which the next recovery rejects. */
    if (!has_bug("checksum-not-restored"))
        checksum = expected;
}

static void send_to(int peer, struct message message) {
    message.from = self, message.term = term;
    size_t size = sizeof message - (BATCH - message.count) * sizeof(struct entry);
    sendto(sock, &message, size, MSG_DONTWAIT, (struct sockaddr *)&peers[peer].address, sizeof peers->address);
}

static void restart_election_timer(void) { timer_ms = now_ms() + ELECTION_MS + random() % ELECTION_MS; }

static void commit_up_to(int index) {
    if (index > commit) {
        commit = index;
        persist(0);
    }
    require(commit <= last, "the commit index is beyond the log");
    while (applied < commit) {
        applied++;
        printf("apply %ld %d %d\n", now_ms(), applied, entries[applied].value);
    }
}

static void commit_replicated_entries(void) {
    for (int index = last; index > commit && entries[index].term == term; index--) {
        int copies = 1, members = 1;
        for (int peer = 0; peer < NODES; peer++) {
            /* Bug: a silent peer no longer counts towards the size of the cluster. */
            bool is_silent = now_ms() - peers[peer].heard_ms > PEER_TIMEOUT_MS;
            if (peer == self || (has_bug("quorum-of-live-peers") && is_silent))
                continue;
            members++;
            copies += peers[peer].match >= index;
        }
        if (2 * copies > members)
            commit_up_to(index);
    }
}

static void lead(void) {
    long now = now_ms();
    /* Bug: the lease is measured in timer ticks, which stop while the process does not run. */
    bool has_lease = has_bug("lease-counts-ticks") ? (ticks - acknowledged_tick) * HEARTBEAT_MS < LEASE_MS
                                                   : now < lease_ms;
    if (has_lease && entries[commit].term == term)
        printf("read %ld %d\n", now, commit);
    if (ticks++ % 2 == 0) {
        require(last + 1 < MAX_LOG, "the log is full");
        last++;
        entries[last] = (struct entry){term, term * MAX_LOG + last};
        persist(last);
    }
    commit_replicated_entries();
    for (int peer = 0; peer < NODES; peer++) {
        if (peer == self)
            continue;
        int previous = peers[peer].next - 1;
        struct message request = {.type = APPEND_REQUEST, .index = previous, .commit = commit, .sent_ms = now};
        request.index_term = entries[previous].term;
        request.count = min(last - previous, BATCH);
        memcpy(request.entries, &entries[previous + 1], request.count * sizeof(struct entry));
        send_to(peer, request);
    }
    timer_ms = now + HEARTBEAT_MS;
}

static void start_election(void) {
    role = CANDIDATE, vote = self, term++;
    persist(0);
    restart_election_timer();
    for (int peer = 0; peer < NODES; peer++)
        if (peer != self)
            send_to(peer, (struct message){.type = VOTE_REQUEST, .index = last, .index_term = entries[last].term});
}

static void on_vote_request(const struct message *request) {
    int last_term = entries[last].term;
    bool is_current = request->index_term > last_term || (request->index_term == last_term && request->index >= last);
    if (!is_current || (vote != NO_VOTE && vote != request->from))
        return;
    vote = request->from;
    persist(0);
    restart_election_timer();
    send_to(request->from, (struct message){.type = VOTE_REPLY});
}

/* One vote and the node's own vote are a majority of three. */
static void become_leader(void) {
    printf("leader of term %d\n", term);
    role = LEADER, lease_ms = 0, timer_ms = now_ms();
    for (int peer = 0; peer < NODES; peer++)
        peers[peer].next = last + 1, peers[peer].match = 0, peers[peer].heard_ms = now_ms();
}

static void on_append_request(const struct message *request) {
    struct message reply = {.type = APPEND_REPLY, .index = commit, .sent_ms = request->sent_ms};
    role = FOLLOWER, leader_heard_ms = now_ms();
    restart_election_timer();
    if (request->index <= last && entries[request->index].term == request->index_term) {
        for (int offset = 0; offset < request->count; offset++) {
            int index = request->index + 1 + offset;
            if (index > last || entries[index].term != request->entries[offset].term) {
                entries[last = index] = request->entries[offset];
                persist(index);
            }
        }
        reply.ok = true, reply.index = request->index + request->count;
        /* Bug: the log is truncated without a conflict, so a late request removes newer entries. */
        if (has_bug("late-append-truncates"))
            last = reply.index;
        commit_up_to(min(request->commit, reply.index));
    }
    send_to(request->from, reply);
}

static void on_append_reply(const struct message *reply) {
    struct peer *peer = &peers[reply->from];
    peer->heard_ms = now_ms(), acknowledged_tick = ticks;
    if (reply->sent_ms + LEASE_MS > lease_ms)
        lease_ms = reply->sent_ms + LEASE_MS;
    if (reply->ok && reply->index > peer->match)
        peer->match = reply->index;
    peer->next = (reply->ok ? peer->match : min(reply->index, last)) + 1;
    commit_replicated_entries();
}

static void receive(void) {
    struct message message;
    if (recv(sock, &message, sizeof message, MSG_DONTWAIT) <= 0)
        return;
    /* The lease relies on followers that do not vote soon after they have heard the leader. */
    if (message.type == VOTE_REQUEST && now_ms() < leader_heard_ms + ELECTION_MS)
        return;
    if (message.term > term) {
        if (role == LEADER)
            restart_election_timer();
        role = FOLLOWER, vote = NO_VOTE, term = message.term;
        persist(0);
    }
    if (message.term < term) {
        if (message.type == APPEND_REQUEST) /* the reply has no send time, so it cannot extend a lease */
            send_to(message.from, (struct message){.type = APPEND_REPLY, .index = commit});
    } else if (message.type == VOTE_REQUEST) {
        on_vote_request(&message);
    } else if (message.type == VOTE_REPLY && role == CANDIDATE) {
        become_leader();
    } else if (message.type == APPEND_REQUEST) {
        on_append_request(&message);
    } else if (message.type == APPEND_REPLY && role == LEADER) {
        on_append_reply(&message);
    }
}

int main(int argc, char **argv) {
    require(argc == 3 + NODES, "usage: replica BUG ID ADDRESS ADDRESS ADDRESS");
    bug = argv[1], self = atoi(argv[2]);
    unsigned seed;
    require(getrandom(&seed, sizeof seed, 0) == sizeof seed, "cannot get a seed");
    srandom(seed);
    for (int peer = 0; peer < NODES; peer++)
        peers[peer].address = (struct sockaddr_in){AF_INET, htons(PORT), {inet_addr(argv[3 + peer])}, {0}};
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    sock = socket(AF_INET, SOCK_DGRAM, 0);
    require(bind(sock, (struct sockaddr *)&any, sizeof any) == 0, "cannot bind the port");
    recover();
    commit_up_to(commit);
    leader_heard_ms = now_ms(); /* the node may have extended a lease just before it crashed */
    restart_election_timer();
    for (;;) {
        long left_ms = timer_ms - now_ms();
        if (left_ms <= 0)
            role == LEADER ? lead() : start_election();
        else if (poll(&(struct pollfd){sock, POLLIN, 0}, 1, left_ms) > 0 && now_ms() < timer_ms)
            receive();
    }
}
