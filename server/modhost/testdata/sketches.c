// A module with the habits of those that count things. It has RedisBloom's name, lists its keys as RedisTimeSeries
// does, and keeps counters in strings.
#include <string.h>

#include "valkeymodule.h"

enum { CLASS_EXPIRED = 1 << 8, REDIS_UNPREFIXED = 1 << 9, BOTH = VALKEYMODULE_READ | VALKEYMODULE_WRITE };

static void *type, *listed;
static long long bucket_size;

static void *create(ValkeyModuleString *key) {
	ValkeyModule_DictReplace(listed, key, NULL);
	return ValkeyModule_Alloc(1);
}

static void *load(void *io, int version) { return create(ValkeyModule_GetKeyNameFromIO(io)); }
static void save(void *io, void *value) {}
static void *copy(ValkeyModuleString *from, ValkeyModuleString *to, void *value) { return create(to); }

static int on_expired(ValkeyModuleCtx *ctx, int class, const char *event, ValkeyModuleString *key) {
	ValkeyModule_DictDel(listed, key, NULL);
	return VALKEYMODULE_OK;
}

// cf.add KEY
static int add(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	ValkeyModule_AutoMemory(ctx);
	ValkeyModuleKey *key = ValkeyModule_OpenKey(ctx, argv[1], BOTH);
	if (!ValkeyModule_KeyType(key)) ValkeyModule_ModuleTypeSetValue(key, type, (uintptr_t)create(argv[1]));
	return ValkeyModule_ReplyWithSimpleString(ctx, "OK");
}

// bf.card KEY replies with the number of listed keys.
static int card(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	return ValkeyModule_ReplyWithLongLong(ctx, ValkeyModule_DictSize(listed));
}

// cms.bump KEY raises the first byte before and after it has called commands, and leaves the key open. It replies with
// what a command and the pointer see of each other's writes, and with the length up to the first zero.
static int bump(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	size_t len;
	char *bytes = ValkeyModule_StringDMA(ValkeyModule_OpenKey(ctx, argv[1], BOTH), &len, VALKEYMODULE_READ);
	bytes[0]++;
	ValkeyModule_ReplyWithArray(ctx, 3);
	ValkeyModule_ReplyWithCallReply(ctx, ValkeyModule_Call(ctx, "GETRANGE", "scc", argv[1], "0", "0"));
	ValkeyModule_Call(ctx, "SETRANGE", "scc", argv[1], "1", "x");
	ValkeyModule_ReplyWithStringBuffer(ctx, bytes, 2);
	bytes[0]++;
	return ValkeyModule_ReplyWithLongLong(ctx, strlen(bytes));
}

static long long get_size(const char *name, void *data) { return bucket_size; }

static int set_size(const char *name, long long value, void *data, ValkeyModuleString **why) {
	bucket_size = value;
	return VALKEYMODULE_OK;
}

int ValkeyModule_OnLoad(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	if (ValkeyModule_Init(ctx, "bf", 1, VALKEYMODULE_APIVER_1)) return VALKEYMODULE_ERR;
	struct {
		uint64_t version;
		void *load, *save, *rewrite, *usage, *digest, *free, *load_aux, *save_aux;
		int aux_places;
		void *effort, *unlink, *copy, *defragment;
	} methods = {.version = 3, .load = load, .save = save, .free = ValkeyModule_Free, .copy = copy};
	type = ValkeyModule_CreateDataType(ctx, "MBbloomCF", 0, &methods);
	listed = ValkeyModule_CreateDict(NULL);
	return ValkeyModule_SubscribeToKeyspaceEvents(ctx, CLASS_EXPIRED, on_expired) ||
		ValkeyModule_RegisterNumericConfig(ctx, "cf-bucket-size", 2, REDIS_UNPREFIXED, 1, 9, get_size, set_size, NULL, NULL) ||
		ValkeyModule_LoadConfigs(ctx) || ValkeyModule_AddACLCategory(ctx, "bloom") ||
		ValkeyModule_CreateCommand(ctx, "cf.add", add, "write", 1, 1, 1) ||
		ValkeyModule_CreateCommand(ctx, "bf.card", card, "readonly", 1, 1, 1) ||
		ValkeyModule_CreateCommand(ctx, "cms.bump", bump, "write", 1, 1, 1);
}
