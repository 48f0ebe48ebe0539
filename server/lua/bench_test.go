package lua_test

import (
	"testing"

	"valkey/server/lua"
)

// window is a typical application script: a rate limiter.
const window = `-- allows ARGV[1] calls in ARGV[2] milliseconds
local key, most, span = KEYS[1], tonumber(ARGV[1]), tonumber(ARGV[2])
local used = tonumber(redis.call('GET', key) or 0)
if used >= most then
  local rest = redis.call('PTTL', key)
  if rest < 0 then
    redis.call('PEXPIRE', key, span)
    rest = span
  end
  return {0, used, rest}
end
used = redis.call('INCR', key)
if used == 1 then
  redis.call('PEXPIRE', key, span)
end
local log = {}
for i, part in ipairs({'day', 'hour', 'minute'}) do
  log[i] = part .. ':' .. i
end
return {1, used, span, log}
`

func BenchmarkRun(b *testing.B) {
	for _, t := range []struct{ name, source string }{
		{"return", "return 1"},
		{"call", "return redis.call('GET', KEYS[1])"},
		{"limiter", window},
		{"additions", "local s = 0 for i = 1, 1000000 do s = s + i end return s"},
		{"append", "local s = '' for i = 1, 100 do s = s .. 'x' end return s"},
		{"concat", "local t = {} for i = 1, 100 do t[i] = 'item' .. i end return table.concat(t, ',')"},
		{"array", "local t = {} for i = 1, 1000 do t[i] = i * 2 end local s = 0 for i = 1, #t do s = s + t[i] end return s"},
		{"fields", "local t = {} for i = 1, 100 do t['k' .. i] = i end local s = 0 for _, v in pairs(t) do s = s + v end"},
		{"fibonacci", "local function f(n) if n < 2 then return n end return f(n-1) + f(n-2) end return f(20)"},
	} {
		b.Run(t.name, func(b *testing.B) {
			s := serverState()
			f, err := s.Load("@user_script", t.source)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				setArguments(s)
				if _, err := s.Run(f); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkLoad(b *testing.B) {
	s := serverState()
	b.ReportAllocs()
	for b.Loop() {
		if _, err := s.Load("@user_script", window); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkNew(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		lua.New(lua.Options{}).OpenLibraries()
	}
}

// serverState returns a state with a stub redis.call that returns 1.
func serverState() *lua.State {
	s := lua.New(lua.Options{})
	s.OpenLibraries()
	redis := s.NewTable(0, 1)
	s.Register(redis, "call", func(s *lua.State) int {
		s.Push(lua.Int(min(1, len(s.ArgString(1)))))
		return 1
	})
	s.Globals().SetText("redis", redis.Value())
	return s
}

func setArguments(s *lua.State) {
	keys, args := s.NewTable(1, 0), s.NewTable(2, 0)
	keys.SetInt(1, s.NewString("user:1000:limit"))
	args.SetInt(1, s.NewString("10"))
	args.SetInt(2, s.NewString("60000"))
	s.Globals().SetText("KEYS", keys.Value())
	s.Globals().SetText("ARGV", args.Value())
}

// BenchmarkLibraries runs each body a thousand times.
func BenchmarkLibraries(b *testing.B) {
	const setup = `local s, long = 'ab cd,12 ef', ('x'):rep(1e4)
		local other, r = long:sub(2) .. 'x'
		local function three() for j = 1, 3 do coroutine.yield(j) end end `
	for _, t := range []struct{ name, body string }{
		{"letter", "r = s:sub(3, 3) == ','"},
		{"long equal", "r = long == other"},
		{"gmatch", "for w in s:gmatch('[^,]+') do end"},
		{"gsub", "r = s:gsub('%d', '#')"},
		{"generator", "for x in coroutine.wrap(three) do end"},
		{"error", "r = pcall(error, 'x')"},
		{"math", "r = math.floor(math.log(i) + i^1.5)"},
	} {
		b.Run(t.name, func(b *testing.B) {
			s := serverState()
			f, err := s.Load("@user_script", setup+"for i = 1, 1000 do "+t.body+" end")
			for err == nil && b.Loop() {
				_, err = s.Run(f)
			}
			if err != nil {
				b.Fatal(err)
			}
		})
	}
}
