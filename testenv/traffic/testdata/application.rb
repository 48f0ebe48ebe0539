# A Sidekiq application for programs.go, which explains its variables and its reports.

REPORTS = IO.new(3, "w")
PACE_SECONDS = Float(ENV.fetch("PACE_SECONDS"))
TIMEOUT_SECONDS = Float(ENV.fetch("TIMEOUT_SECONDS"))

def report(event, detail)
  REPORTS.syswrite("#{event} #{detail.inspect}\n")
rescue Errno::EPIPE # The test was interrupted.
  exit!
end

class Job
  include Sidekiq::Worker

  def perform(number)
    report("received", number)
  end
end

def produce
  (1..).each do |number|
    report("began", number)
    Job.perform_async(number)
    report("sent", number)
  rescue => error
    report("failed", error.message)
  ensure
    sleep(PACE_SECONDS)
  end
end

# Debian's Sidekiq and redis-rb would log a deprecation for every job.
Redis.silence_deprecations = true if defined?(Redis.silence_deprecations)

Sidekiq.configure_server do |config|
  config.redis = {network_timeout: TIMEOUT_SECONDS} if TIMEOUT_SECONDS > 0
  config.logger.level = Logger::WARN
  config.error_handlers << proc { |error| report("failed", error.message) }
  config.on(:startup) { Thread.new { produce } }
end
