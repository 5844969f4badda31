//! API compatibility check: imports every public path of the first release, so the test binary
//! fails to compile if one is removed.

#![expect(unused_imports, reason = "resolving the imports is the check")]

use kdrill::cli::{
    Action as _, AsciicastName as _, Cli as _, ClientName as _, ConfigAction as _,
    DebriefFormatName as _, DiffArgs as _, DiffFormatName as _, FormatName as _, KeysArgs as _,
    KeysFormat as _, LintArgs as _, ListedKeys as _, LooksArgs as _, NewArgs as _, OutputArgs as _,
    RecordArgs as _, RehearseArgs as _, RunArgs as _, ScreenArgs as _, SerializerName as _,
    ShotArgs as _, StillFormatName as _, SwarmArgs as _,
};
use kdrill::command::pipe::{Grep as _, split as _};
use kdrill::command::screen::{
    Branch as _, Moment as _, REFERENCE as _, ScreenCommand as _, complete as _, meant as _,
    parse as _, verb as _,
};
use kdrill::command::text::{escaped as _, is_harmless as _, listed as _, nearest as _};
use kdrill::command::tool::{answer as _, outcome as _, refusal as _};
use kdrill::command::units::{
    Flaw as _, Quantity as _, QuantityError as _, byte_rate as _, duration as _, record_rate as _,
    share as _, show_byte_rate as _, show_duration as _, show_millionths as _, size as _,
};
use kdrill::command::words::{OpenQuote as _, Word as _, split as _};
use kdrill::command::{
    COMPLETIONS_MAX as _, Command as _, CommandProblem as _, Completion as _, Names as _,
    complete as _, completed as _, parse as _, reference as _, render as _,
};
use kdrill::diff::{
    Comparison as _, Format as _, Request as _, Side as _, load_both as _, run as _,
};
use kdrill::headless::attempts::{
    ATTEMPTS_MAX as _, Attempt as _, compared as _, file as _, read as _, remember as _,
};
use kdrill::headless::catalog::{check as _, list as _, print as _, show as _};
use kdrill::headless::rehearse::{
    Format as _, Request as _, Untypable as _, exit_of as _, load_rehearsal as _, play as _,
    publish as _, run as _,
};
use kdrill::headless::select::{
    NothingThere as _, is_several as _, load_one as _, select as _, shown as _,
};
use kdrill::headless::wheel::pick as _;
use kdrill::headless::{Exit as _, Request as _, complain as _, paint_for as _, run as _};
use kdrill::home::{HISTORY_LINES_MAX as _, State as _, config_file as _, state_folder as _};
use kdrill::insight::deed::words as _;
use kdrill::insight::diary::{Diary as _, Happened as _, STEPS_MAX as _, Step as _};
use kdrill::insight::event_log::{
    ENTRIES_MAX as _, Entry as _, EventLog as _, MARK_PAUSE as _, MARKERS_MAX as _, Marker as _,
    producer_of as _,
};
use kdrill::insight::expectation::{
    Bound as _, Check as _, EventCheck as _, EventKind as _, Expectation as _, Harm as _,
    MetricCheck as _, Reduce as _, Window as _,
};
use kdrill::insight::interval::{CountMap as _, IntervalSet as _};
use kdrill::insight::inventory::{all as _, matching as _, partitions as _};
use kdrill::insight::judge::{Judge as _, Judgement as _, Outcome as _, is_event as _};
use kdrill::insight::kind::{FactKind as _, Severity as _, kind_name as _, severity as _};
use kdrill::insight::latency::{Latency as _, PRODUCERS_MAX as _, Percentiles as _, Stage as _};
use kdrill::insight::ledger::{
    Account as _, Audit as _, DuplicateCause as _, Ledger as _, LedgerField as _, RUNS_MAX as _,
    Tally as _,
};
use kdrill::insight::metric::{
    BrokerFigure as _, GroupFigure as _, Metric as _, OwnFigure as _, PartitionFigure as _,
    ProducerFigure as _, TopicFigure as _,
};
use kdrill::insight::names::{
    broker as _, consumer as _, group as _, key as _, node as _, numbers as _, partition as _,
    peer as _, producer as _, shown as _, topic as _, topic_partition as _,
    transactional_call as _,
};
use kdrill::insight::path::{PathProblem as _, check as _, nearest as _, parse as _, show as _};
use kdrill::insight::placing::{Placer as _, Placing as _, placers as _};
use kdrill::insight::reading::{Spread as _, lags as _, of_topic as _};
use kdrill::insight::sampler::{
    ASKED_MAX as _, BUCKETS_MAX as _, BUCKETS_TOTAL_MAX as _, GROUPS_SHOWN_MAX as _,
    PARTITIONS_SHOWN_MAX as _, PRODUCERS_SHOWN_MAX as _, PRODUCERS_SUMMED_MAX as _, Sampler as _,
    SeriesId as _, TooManySeries as _, client_metrics as _,
};
use kdrill::insight::sentence::{count as _, sentence as _, state_words as _};
use kdrill::insight::series::{BUCKETS_MIN as _, Bucket as _, Series as _};
use kdrill::insight::skew::{
    Cause as _, FLAG_FACTOR as _, Finding as _, Skew as _, cause as _, find as _, shown as _,
    slow_brokers as _,
};
use kdrill::insight::story::{LISTED_MAX as _, Story as _, stories as _};
use kdrill::insight::warning::{
    Checkup as _, DIAGNOSES as _, Diagnosis as _, Scope as _, Standing as _, Subject as _,
    Verdict as _, WARNINGS_MAX as _, Warning as _, Warnings as _,
};
use kdrill::insight::why::{
    CHAINS_MAX as _, Chain as _, LINKS_MAX as _, Link as _, Question as _, moments as _, why as _,
};
use kdrill::insight::{Insight as _, Judgement as _, Outcome as _};
use kdrill::kafka::backoff::ExponentialBackoff as _;
use kdrill::kafka::compression::{
    Codec as _, Curve as _, Estimate as _, RatioEstimate as _, SampleRecord as _, Writer as _,
    compressed_bytes as _, compression_time_ns as _, decompression_time_ns as _,
    write_records as _,
};
use kdrill::kafka::config::broker::dynamic::{
    Level as _, THROTTLES as _, apply as _, check as _, check_step as _, keys as _, synonym as _,
};
use kdrill::kafka::config::broker::{find as _, table as _, validate as _};
use kdrill::kafka::config::consumer::{find as _, table as _, validate as _};
use kdrill::kafka::config::java::{
    CUSTOM_CLASSES as _, CustomClass as _, find as _, table as _, validate as _,
};
use kdrill::kafka::config::rdkafka::{
    Level as _, Property as _, Role as _, Standing as _, change as _, find as _, names as _,
    table as _, validate as _,
};
use kdrill::kafka::config::topic::{altered as _, find as _, table as _, validate as _};
use kdrill::kafka::config::{
    ConfigError as _, ConfigKey as _, ConfigProblem as _, DefaultValue as _,
    FAILED_TO_CONSTRUCT as _, Importance as _, Line as _, MASK as _, Modelling as _, Note as _,
    NoteKind as _, RaisedIn as _, RdkafkaCall as _, Valid as _, ValueKind as _, is_secret as _,
    nearest as _, shown as _,
};
use kdrill::kafka::custom_partitioner::{CustomPartitioner as _, Destination as _};
use kdrill::kafka::error::ErrorCode as _;
use kdrill::kafka::exception::ExceptionClass as _;
use kdrill::kafka::hash::{
    coordinator_partition as _, java_string_hash as _, murmur2 as _, murmur2_partition as _,
    to_positive as _,
};
use kdrill::kafka::message::{
    BATCH_HAD_INVALID_RECORDS as _, BufferExhausted as _, CLOSED_FORCEFULLY as _,
    CLOSED_WHILE_ALLOCATING as _, CLOSED_WHILE_SENDING as _, FLUSH_IN_CALLBACK as _,
    IDEMPOTENT_NOT_AUTHORIZED as _, IN_ERROR_STATE as _, NOT_IDEMPOTENT as _, PRODUCER_CLOSED as _,
    REASSIGNMENT_EXISTS as _, TOPIC_NULL as _, TOPICS_COMMAND_ERROR as _,
    TRANSACTION_CLOSED_FORCEFULLY as _, disconnected as _, disconnected_due_to_timeout as _,
    expiring as _, hard_limit_on_memory as _, invalid_partition as _, invalid_timestamp as _,
    larger_than_buffer_memory as _, larger_than_max_request_size as _, partition_not_present as _,
    topic_not_authorized as _, topic_not_present as _,
};
use kdrill::kafka::metric_name::{
    ConsumerMetric as _, MetricKind as _, MetricUnit as _, ProducerMetric as _,
    ProducerNodeMetric as _, ProducerTopicMetric as _,
};
use kdrill::kafka::metric_window::{Figures as _, Group as _, MetricWindow as _, Sensor as _};
use kdrill::kafka::partition_load::{
    Leadership as _, LoadTable as _, PartitionLoad as _, pick_evenly as _,
};
use kdrill::kafka::properties::{MalformedEscape as _, Property as _, parse as _};
use kdrill::kafka::quota::{
    ANONYMOUS as _, Quota as _, QuotaEntity as _, QuotaName as _, QuotaSensor as _,
    QuotaShare as _, quota_of as _,
};
use kdrill::kafka::rdkafka_error::RdkafkaError as _;
use kdrill::kafka::rdkafka_metric::{
    RdkafkaBrokerMetric as _, RdkafkaMetric as _, RdkafkaPartitionMetric as _,
    RdkafkaTopicMetric as _, WindowField as _,
};
use kdrill::kafka::rdkafka_partitioner::{
    Choice as _, KeyHash as _, RdkafkaPartitioner as _, fnv1a as _,
};
use kdrill::kafka::rdkafka_version::RdkafkaVersion as _;
use kdrill::kafka::rdkafka_window::{RdkafkaWindow as _, RdkafkaWindowFigures as _};
use kdrill::kafka::serializer::{KeySerializer as _, Unfit as _};
use kdrill::kafka::settings::{
    Acks as _, Assignor as _, BrokerSettings as _, CleanupPolicy as _, Compression as _,
    CompressionType as _, ConsumerSettings as _, ControllerSettings as _, DeliveryReports as _,
    FetchSettings as _, GroupSettings as _, IsolationLevel as _, JavaProducerSettings as _,
    MetadataSettings as _, MetricsSettings as _, MissingTopics as _, OffsetReset as _,
    PartitionerClass as _, PartitionerSettings as _, QueuingStrategy as _,
    RdkafkaConnectionSettings as _, RdkafkaIdempotence as _, RdkafkaMetadataSettings as _,
    RdkafkaProducerSettings as _, RdkafkaQueueSettings as _, RecoveryStrategy as _,
    ReplicationSettings as _, RequestSettings as _, RequiredAcks as _, StoredCompression as _,
    TimestampType as _, TopicCreation as _, TopicSettings as _, TransactionSettings as _,
};
use kdrill::kafka::size::{
    BATCH_OVERHEAD as _, CONTROL_BATCH_BYTES as _, FillingBatch as _, HeaderSize as _,
    RECORD_OVERHEAD_MAX as _, RecordSize as _, key_bytes as _, payload_bytes as _,
    record_bytes as _, unsigned_varint_len as _, upper_bound_estimate as _, varint_len as _,
    varlong_len as _,
};
use kdrill::kafka::transaction::{
    NO_PRODUCER_EPOCH as _, NO_PRODUCER_ID as _, ProducerIdAndEpoch as _,
    TRANSACTION_STATE_TOPIC as _, TransactionResult as _, TransactionState as _,
    TransactionVersion as _,
};
use kdrill::kafka::transaction_message::{
    ABORTED_AFTER_RETRIES as _, AwaitedOperation as _, BATCH_ABORTED as _, FAILED_TO_ABORT as _,
    GROUP_METADATA_NULL as _, IN_ERROR_STATE as _, NOT_TRANSACTIONAL as _, SequenceRecovery as _,
    TRANSACTIONS_NOT_ENABLED as _, cannot_add_partition as _,
    cannot_add_partition_before_init as _, cannot_send_offsets as _, fenced as _,
    invalid_previous_transition as _, invalid_transition as _, old_epoch as _,
    previous_call_timed_out as _, timeout_awaiting as _, unresolved_sequences as _,
};
use kdrill::kafka::transactions_command::{
    AbortTransactionSpec as _, ActiveProducer as _, DescribedTransaction as _,
    HangingTransaction as _, ListedTransaction as _, TransactionsAnswer as _, failure as _,
    no_open_transaction as _, no_replica as _, pretty_print_table as _, undescribed as _,
    unknown_id as _,
};
use kdrill::kafka::version::{KafkaVersion as _, VersionError as _};
use kdrill::kafka::wire::{
    API_VERSIONS_RESPONSE_BYTES as _, FRAME_BYTES as _, PRODUCER_ID_RESPONSE_BYTES as _,
    TopicMetadataSize as _, TopicNaming as _, api_versions_request_bytes as _,
    end_txn_request_bytes as _, init_producer_id_request_bytes as _, metadata_request_bytes as _,
    metadata_response_bytes as _, produce_partition_bytes as _, produce_request_bytes as _,
    produce_response_bytes as _, produce_topic_bytes as _, rdkafka_produce_request_bytes as _,
    request_header_bytes as _,
};
use kdrill::keys::{
    Amount as _, Format as _, Hashes as _, LINE_BYTES_MAX as _, LISTED_IN_TEXT as _, Large as _,
    LineError as _, Lines as _, List as _, NoRows as _, PARTITIONS_MAX as _, Placed as _,
    Places as _, Reading as _, Request as _, Rows as _, Separator as _, Source as _, Spread as _,
    Tally as _, open as _, pass as _, run as _,
};
use kdrill::lint::{Request as _, run as _};
use kdrill::recording::{Asciicast as _, Request as _, Script as _, ScriptProblem as _, run as _};
use kdrill::rehearsal::debrief::{
    Debrief as _, DeedLine as _, GoalLine as _, Moment as _, PageLine as _, Records as _,
    RequirementLine as _, Times as _,
};
use kdrill::rehearsal::plan::{
    AlertRule as _, Condition as _, Goal as _, Objective as _, Plan as _, Requirement as _,
    Secrecy as _, StepRule as _, Sustained as _, Trigger as _,
};
use kdrill::rehearsal::score::{
    BUDGET as _, Budget as _, Costs as _, FULL as _, HINT as _, Item as _, MISSED as _, TIME as _,
    of_win as _,
};
use kdrill::rehearsal::script::{
    Moment as _, ScriptLine as _, ScriptProblem as _, parse as _, parse_line as _,
};
use kdrill::rehearsal::typed::{DEEDS_MAX as _, Deed as _, DeedKind as _, HintId as _};
use kdrill::rehearsal::{
    AlertState as _, GoalState as _, Loss as _, PAGES_MAX as _, Page as _, Rehearsal as _,
    StepState as _, Verdict as _,
};
use kdrill::report::output::{
    Destination as _, Stream as _, Tap as _, WriteError as _, to_stdout as _,
};
use kdrill::report::serve::{BindError as _, Exporter as _};
use kdrill::report::trace::entity::check as _;
use kdrill::report::trace::{FACTS_MAX as _, Filter as _, Trace as _};
use kdrill::report::{
    ConsumerSummary as _, Expected as _, Fates as _, Format as _, Happening as _, Latencies as _,
    LedgerSummary as _, Measured as _, MetricSummary as _, Outcome as _, PartitionSummary as _,
    ProducerSummary as _, RecordStory as _, Report as _, SeriesRow as _, StoryStep as _,
    Totals as _, TransactionSummary as _, Warned as _, render as _,
};
use kdrill::scaffold::{Request as _, run as _};
use kdrill::scenario::continued::{Typed as _, folder_of as _, is_same as _, texts as _};
use kdrill::scenario::library::{
    Entry as _, NoSuchScenario as _, find as _, list as _, names as _,
};
use kdrill::scenario::{
    Checked as _, EXTENDS_DEPTH_MAX as _, FILE_BYTES_MAX as _, LOAD_ENTRIES_MAX as _, Level as _,
    Note as _, Origin as _, Overrides as _, PROBLEMS_MAX as _, Paint as _, Position as _,
    Problem as _, Problems as _, SAMPLE_MIN as _, Scenario as _, Source as _, Verdict as _,
    check as _, load as _, reference as _, schema as _,
};
use kdrill::session::pair::{Pair as _, Parting as _};
use kdrill::session::{
    JournalEntry as _, Memory as _, SNAPSHOT_BYTES_MAX as _, SaveError as _, Session as _,
};
use kdrill::sim::admin::{QuorumNode as _, QuorumView as _};
use kdrill::sim::command::{
    AbortTransaction as _, BrokerFault as _, Command as _, ConsumerFault as _,
    CoordinatorKill as _, DryRun as _, DumpDepth as _, EarlierMoves as _, ElectionType as _,
    GroupDetail as _, GroupScope as _, GroupsInquiry as _, HangingScope as _, IfNeedless as _,
    Inquiry as _, Inspection as _, Layout as _, LinkFault as _, LogPath as _, NewTopic as _,
    OffsetTime as _, OffsetsInquiry as _, Placement as _, ProducerFault as _, Reassign as _,
    ResetOffsets as _, ResetTo as _, Throttles as _, TopicFilter as _, TransactionToAbort as _,
    TransactionsInquiry as _,
};
use kdrill::sim::config::{
    Added as _, Arrival as _, AtEnd as _, AwaitAcks as _, BROKERS_MAX as _, BrokerConfig as _,
    CONSUMERS_MAX as _, Call as _, ClientConfig as _, Config as _, ConsumerConfig as _,
    DURATION_MAX as _, ExistingTopic as _, FIRST_CLIENT_ID as _, GroupConfig as _,
    HistoryDetail as _, KEYS_MAX as _, KeyChoice as _, KeyConfig as _, LATENCY_MIN as _,
    LinkConfig as _, LinkOverride as _, LoadConfig as _, LoadTransaction as _, Monitor as _,
    MovedLeader as _, OnFailed as _, OnFenced as _, OnRefused as _, PARTITIONS_MAX as _,
    PRODUCERS_MAX as _, Pacing as _, Peer as _, Polling as _, ProducerConfig as _, RATE_MAX as _,
    Rate as _, RateStep as _, ScriptRecord as _, ScriptStep as _, THREADS_MAX as _,
    TOPICS_MAX as _, Throttle as _, TopicConfig as _, TransactionConfig as _, TransactionEnd as _,
    ValueConfig as _,
};
use kdrill::sim::fact::{
    Acknowledged as _, Appended as _, BlockedOn as _, BrokerState as _, Consumed as _,
    Disconnect as _, ErrorClass as _, Exception as _, Fact as _, Flow as _, Limit as _,
    LinkState as _, MemberLoss as _, Node as _, Remedy as _, Retention as _, Stamped as _,
    UnassignedEnd as _,
};
use kdrill::sim::files::{Content as _, LogBatch as _, SegmentFile as _, StoredRecord as _};
use kdrill::sim::ids::{
    BrokerIndex as _, ConsumerIndex as _, GroupIndex as _, PartitionIndex as _, ProducerIndex as _,
    TopicIndex as _, TopicPartition as _,
};
use kdrill::sim::key_places::{
    KeyHistory as _, KeyPlaces as _, KeyPosition as _, KeySpan as _, POSITIONS_MAX as _,
};
use kdrill::sim::payload::{KnownCurve as _, curve as _, is_known as _};
use kdrill::sim::read_order::{GroupReads as _, LateRead as _, ReadOrder as _};
use kdrill::sim::records::{
    KeyId as _, Noted as _, NotedValue as _, RECORDS_NOTED_MAX as _, RecordBook as _, Room as _,
};
use kdrill::sim::segments::{Retention as _, Segment as _, Segments as _};
use kdrill::sim::time::{NANOS_PER_MILLI as _, NANOS_PER_SECOND as _, SimSpan as _, SimTime as _};
use kdrill::sim::trace::{Trace as _, TraceStep as _};
use kdrill::sim::transactions::ask::{
    CoordinatorKey as _, Owner as _, Transact as _, TxnAnswer as _, TxnAsk as _,
};
use kdrill::sim::transactions::lane::{Run as _, RunKind as _};
use kdrill::sim::transactions::producer_states::{
    ENTRIES_KEPT_MAX as _, Fate as _, Hide as _, Marker as _, Need as _, ProducerStates as _,
    Verifying as _,
};
use kdrill::sim::view::{
    AssignedView as _, BrokerRole as _, BrokerView as _, BufferView as _, ConnectionState as _,
    ConnectionView as _, ConsumerTotals as _, ConsumerView as _, Content as _,
    ElectionOutcome as _, EndedBy as _, EntryKind as _, GroupMemberView as _,
    GroupPartitionView as _, GroupState as _, GroupView as _, KeyCount as _, LogBatch as _,
    LoopState as _, MemberStage as _, PartitionView as _, ProcessState as _, ProducerTotals as _,
    ProducerView as _, QueueView as _, RdkafkaFigure as _, Stamp as _, ThreadState as _,
    ThreadView as _, TransactionStep as _, TransactionView as _, TransactionalClientView as _,
    TransactionalEntry as _,
};
use kdrill::sim::{Advance as _, Cuts as _, Output as _, Progress as _, Simulation as _};
use kdrill::still::ansi::render as _;
use kdrill::still::{Background as _, Request as _, Still as _, StillFormat as _, run as _};
use kdrill::swarm::{
    Broken as _, Episode as _, HEALED_MS as _, Invariant as _, Part as _, Piece as _, Plan as _,
    RUNS_MAX as _, Request as _, Shrunk as _, Step as _, Verdict as _, draw as _, judge as _,
    judge_plan as _, judge_scenario as _, run as _, shrink as _,
};
use kdrill::tui::cue::{Cue as _, News as _, What as _, pause_after as _, so_far as _};
use kdrill::tui::draw::{Branches as _, copied as _, draw as _, measure as _, overlay_text as _};
use kdrill::tui::glyph::{ASCII as _, Glyphs as _, UNICODE as _, asciify as _};
use kdrill::tui::key::Key as _;
use kdrill::tui::keymap::{
    ACTIONS as _, Binding as _, Context as _, KEYMAP as _, Keymap as _, When as _, binding_of as _,
    lookup as _, offered as _,
};
use kdrill::tui::layout::{
    Dashboard as _, HEIGHT_MIN as _, LATENCY_LINES as _, LEDGER_LINES as _, Slot as _,
    WIDTH_MIN as _, Wants as _, below as _, centered as _, dashboard as _, is_large_enough as _,
    preset as _, slots as _,
};
use kdrill::tui::line_edit::{Edit as _, LINE_CHARS_MAX as _, LineEdit as _};
use kdrill::tui::listing::{Direction as _, Listing as _, Order as _, SortKey as _};
use kdrill::tui::model::{
    Detail as _, Extent as _, Layer as _, Model as _, Notice as _, Origin as _, Rehearsing as _,
    RunFacts as _, Seek as _, Sheet as _,
};
use kdrill::tui::mouse::{Grip as _, wheel as _};
use kdrill::tui::msg::{
    Advanced as _, Branched as _, Completion as _, Effect as _, Life as _, Msg as _, Scroll as _,
    Sought as _, Trouble as _,
};
use kdrill::tui::number::{
    byte_rate as _, bytes as _, bytes_f64 as _, count as _, moment as _, percent as _, rate as _,
    ratio as _, short as _, span as _,
};
use kdrill::tui::pace::{Motion as _, Pace as _, Speed as _};
use kdrill::tui::pane::{PANES as _, Pane as _};
use kdrill::tui::panel::caption::{draw as _, lines as _};
use kdrill::tui::panel::card::lines as _;
use kdrill::tui::panel::cluster::{BrokerRow as _, Cluster as _, Control as _, LinkCell as _};
use kdrill::tui::panel::difference::{Difference as _, lines as _, row as _};
use kdrill::tui::panel::events::Events as _;
use kdrill::tui::panel::expectations::{Expectations as _, verdict as _};
use kdrill::tui::panel::fill::{Fill as _, Outlook as _, axis_label as _};
use kdrill::tui::panel::footer::{Footer as _, keys_line as _};
use kdrill::tui::panel::header::{Header as _, timeline_area as _};
use kdrill::tui::panel::help::lines as _;
use kdrill::tui::panel::ledger::Ledger as _;
use kdrill::tui::panel::markers::Markers as _;
use kdrill::tui::panel::metrics::Metrics as _;
use kdrill::tui::panel::partitions::{HotKey as _, Partitions as _, Row as _};
use kdrill::tui::panel::playbook::{Playbook as _, alarm as _};
use kdrill::tui::panel::queue::Queue as _;
use kdrill::tui::panel::room::Room as _;
use kdrill::tui::panel::settings::lines as _;
use kdrill::tui::panel::sheet::{briefing as _, debrief as _, paragraphs as _};
use kdrill::tui::panel::trend::draw as _;
use kdrill::tui::panel::wait::{
    MemoryWait as _, Wait as _, axis_label as _, axis_top as _, thresholds as _,
};
use kdrill::tui::panel::warnings::Warnings as _;
use kdrill::tui::panel::why::lines as _;
use kdrill::tui::panel::{Panel as _, read as _};
use kdrill::tui::picker::{Choice as _, Picker as _, draw as _, update as _};
use kdrill::tui::plain::tell as _;
use kdrill::tui::preset::{Layouts as _, Preset as _};
use kdrill::tui::prompt::{Offer as _, Prompt as _};
use kdrill::tui::run::{Load as _, Patience as _, Run as _};
use kdrill::tui::scene::{Content as _, Scene as _, ask_for_series as _};
use kdrill::tui::seek::{
    Target as _, Told as _, Wait as _, go as _, marks as _, moment as _, words as _,
};
use kdrill::tui::settings::describe::{schema as _, template as _};
use kdrill::tui::settings::file::{keep as _, load as _, parse as _, write as _};
use kdrill::tui::settings::{
    Setting as _, Settings as _, Switch as _, meant as _, word as _, words as _,
};
use kdrill::tui::shorten::Shortener as _;
use kdrill::tui::text::{
    cells as _, char_width as _, fit as _, fold as _, of_buffer as _, put as _, put_line as _,
    put_line_cut as _, put_right as _, visible as _, visible_bytes as _, width as _, wrap as _,
};
use kdrill::tui::theme::{
    Charset as _, Colors as _, Environment as _, Marker as _, Styles as _, Theme as _,
    ThemeName as _, parse_style as _,
};
use kdrill::tui::update::update as _;
use kdrill::tui::widget::bar::{Gauge as _, Part as _, StackedBar as _};
use kdrill::tui::widget::chart::{
    Chart as _, Layer as _, Sample as _, Shape as _, axis_cells as _, nice_top as _,
    plot_columns as _,
};
use kdrill::tui::widget::digits::{LINES as _, large as _};
use kdrill::tui::widget::frame::{Grid as _, Title as _, inside as _};
use kdrill::tui::widget::legend::legend as _;
use kdrill::tui::widget::raster::{
    DOTS_X as _, DOTS_Y as _, Raster as _, ascii as _, block as _, braille as _,
};
use kdrill::tui::widget::sparkline::Sparkline as _;
use kdrill::tui::widget::table::{Align as _, Column as _, Table as _, total_cells as _};
use kdrill::tui::widget::timeline::{Mark as _, MarkKind as _, Timeline as _};
use kdrill::tui::zoom::{TimeWindow as _, Zoom as _};
use kdrill::tui::{
    Exit as _, Load as _, Options as _, Outcome as _, Patience as _, Run as _, Start as _,
    draw as _, show as _,
};
